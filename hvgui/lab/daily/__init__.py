"""Builds the daily report from the answers of Health and What happened. It has no judge of its own.

- `morning`: what one reading says, whoever is told.
- `told`: the file that keeps what each *reader* has been told. That's an address, or the terminal.
- `news`: asks `lab/attention` what is news, and writes the report. `report_period` does so for incidents, without the
  `usual_stops`. `first_line` sums it up. `changes`, `backups` and `volumes` write their sections.
- `mailing`: sends each reader its report.
"""
