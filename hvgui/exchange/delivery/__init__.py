"""Sends reports and alerts to the addresses in a user's file, through the library Apprise.

- `addresses` reads and saves that file. `mail_account` writes a line of it, and `misreadings` checks a typed one.
- `recipients` has one recipient for each mailbox or channel. Only it sends with Apprise, so import it when something is
  to be sent. `fitting` cuts a message to a service's size, `failures` says why one wasn't taken, and `refused_logins`
  keeps a wrong password from locking its account.
- `backlog` has what each recipient still has to get, `outbox` sends that, and `queues` lets each server take one at a
  time. Reports and alerts share them.
- `scheduled_task` writes the PowerShell that sends a report every day.
"""
