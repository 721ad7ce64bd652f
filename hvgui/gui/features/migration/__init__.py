"""Live and quick migration. `migrate` is the job with its dialog: begin with `migrate/dialog.py`.

`comparison` and `storage_comparison` are pages of Compare. `past_migrations_dialog` shows how good the forecasts are.
"""
