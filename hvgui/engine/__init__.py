"""The simulation itself: a running cluster as a value that can be copied, with its clock, physics and procedures.

For callers: `run` (apply, advance_to, step, next_notable_ns, is_quiet), `settling` (a world from a cluster),
`state/world` (fork), `state/sink` (who is notified), `figures`, `saving/checkpoint` (bytes and back).
`hvgui.simulation` wraps all of it.

The folders, from the ground up: `physics` (formulas) - `state` (the world as a value) - `storage` - `cluster_service`
(membership, quorum, failover) - `procedures` (what happens in which order) - `handlers` (what each request sets in
motion) - `balancing`, `figures`, `saving` - `upkeep` (what goes on by itself). Each uses only those before it.

To follow a request: `run.apply` -> `handlers` -> `procedures` -> `state/register` (records, columns and streams kept
consistent) -> `run.advance_to` (agenda and flows advance it) -> the sink.

Codes of events; they never change their meaning
------------------------------------------------
- A task: `<request>-began`, `live-migrate-queued`, `live-migrate-waits` (a place is free, but something else is in
  the way), and at its end `<request>-succeeded`, `-failed`, `-cancelled`
  (requests by their names: live-migrate, quick-migrate, move, start, shut-down, save).
- A migration on its way: `pass-began`, `blackout-began`, `resumed` (the VM runs on the target), `moving-ownership`,
  `reading-state`.
- A VM at once: `paused`, `vm-resumed`, `reset`, `turned-off`, `saved-state-deleted`, `vm-lost`, `load-changed`,
  `clients-changed`.
- Its clients: `stream-stalled`, `stream-plays`.
- Nodes and links: `node-down`, `node-boots`, `node-up`, `node-paused`, `node-resumed`, `link-cut`, `link-restored`,
  `link-speed`.
- `request-refused`: nothing changed; the message says why.
"""
