"""Sends reports and alerts to the addresses in a user's file, through the library Apprise.

- `addresses` reads and saves that file. `mail_account` writes a line of it, and `misreadings` checks a typed one.
- `recipients` has one recipient for each mailbox or channel. Only it imports Apprise, so import it when something is to
  be sent. `fitting` cuts a message to a service's size, and `failures` says why one wasn't taken.
- `backlog` keeps what each recipient still has to get, for reports and alerts alike.
- `scheduled_task` writes the PowerShell that sends a report every day.
"""
