"""Builds the daily report from the answers of Health and What happened. It has no judge of its own.

- `morning`: what one reading says, whoever is told.
- `told`: the file that keeps what each *reader* has been told. That's an address, or the terminal.
- `news`: asks `lab/attention` what is news, and writes the report. `report_period` does so for incidents, `first_line`
  sums it up, `changes` lists what people have changed, and `volumes` the space.
- `mailing`: sends each reader its report.
"""
