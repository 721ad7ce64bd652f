"""Schedules work on the main thread, so that the window stays responsive.

Use `deferred_call` for work that can wait for a quiet moment, `slices` for long work, `sleeping_timer` for work that
other threads ask for, and `plain_timer` for work that is due at a fixed time. The first three share `pacing`.
"""
