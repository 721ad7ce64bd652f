"""Builds the daily report from the answers of Health and What happened. It has no judge of its own.

- `morning`: what one reading says, whoever is told.
- `told`: what each *reader* has been told. That's an address, or the terminal.
- `news`: compares the two, and gives the report. `night` does so for incidents, and `volumes` lists the space.
"""
