"""Sends reports and alerts to the addresses in a user's file, through the library Apprise.

`addresses` reads and saves that file, and `recipients` checks and uses each address. Only `recipients` imports Apprise,
so import it when something is to be sent. `scheduled_task` writes the PowerShell that sends a report every day.
"""
