"""The Plan maintenance dialog: the forecast of a night, and its rehearsal as a job."""
