"""Requests that move a VM or its files: live, quick and storage migration, and their settings.

Begin with `live_migration.py`. Most of its checks are in `checks/migration_checks.py`.
"""
