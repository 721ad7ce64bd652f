"""Live migration, quick migration and storage migration: forecast, progress and result."""
