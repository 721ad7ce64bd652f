"""The alerts of a followed cluster, for `hvgui follow --notify` and for the window.

- `watch` turns polls into alerts, and `outcomes` says what became of an outage's VMs.
- `session_alerts` feeds the watch from a session without a window.
- `outbox` delivers them in the background, and `window_outbox` opens one for the window's addresses.
- `presence` keeps both programs from sending the same, and `told_causes` keeps the command from repeating its troubles.
"""
