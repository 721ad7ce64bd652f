"""The simulation itself: a running cluster as a value that can be copied, with its clock, physics and procedures.

For callers: `run` (apply, advance_to, step, next_notable_ns, is_quiet), `new_world` (a world from a cluster),
`state/world` (copies, and the sinks that receive events), `metrics`, and `saving/saved_world` (to bytes and back).
`hvgui.simulation` wraps all of it.

The layers, from the bottom up. Each uses only those before it:

- `physics`: the formulas.
- `state`: the world as a value.
- `storage` and `dynamic_memory`: the disks and memory of running guests.
- `cluster_service` (membership, quorum, failover) and `balancing` (scores and plans).
- `procedures`: what each request does, step by step.
- `automation` (the moves that a cluster makes by itself) and `metrics`.
- `shortcuts`: the caches that carry results from one second to the next. The layers below it are the model.
- `run` and `new_world`, and then `saving`.

To follow a request: `run.apply` -> `procedures/dispatch` -> its handler in `procedures/<subject>` ->
`state/record_updates` (keeps records, columns and streams consistent) -> `run.advance_to` (the agenda and the flows
advance it) -> the sink.

Event codes, whose meaning never changes
----------------------------------------
- A task: `<request>-began`, `live-migrate-queued`, `live-migrate-waits` (a slot is free, but something else blocks
  it), and at its end `<request>-succeeded`, `-failed`, `-cancelled`
  (requests by their names: live-migrate, quick-migrate, move, start, shut-down, save).
- A migration in progress: `pass-began`, `blackout-began`, `resumed` (the VM runs on the target), `moving-ownership`,
  `reading-state`.
- Immediate changes of a VM: `paused`, `vm-resumed`, `reset`, `turned-off`, `saved-state-deleted`, `vm-lost`,
  `load-changed`, `clients-changed`.
- Its clients: `stream-stalled`, `stream-plays`.
- Nodes and links: `node-down`, `node-boots`, `node-up`, `node-paused`, `node-resumed`, `link-cut`, `link-restored`,
  `link-speed`.
- `request-refused`, `request-not-simulated`: nothing changed; the message says why.
"""
