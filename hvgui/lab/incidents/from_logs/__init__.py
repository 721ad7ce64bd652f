"""Finds incidents in Windows' event logs, and concludes no more than they allow.

Begin with `account.py`, which runs the steps. `joined_logs.py` puts all events on one clock, and `event_schemas.py`
says what each means. `node_failures.py`, `shared_failures.py` and `vm_tracing.py` find the failures, `grouping.py`
groups them, and `account_writer.py` writes each group as an incident.

Terms:
- An *excerpt* is what was read of one log of one node. An *entry* is one of its events, on the common clock.
- A *sign* is what an event means, such as `EventMeaning.REMOVED`.
- A *failure* is one part's failure, and an *interruption* the time in which it has stopped one VM.
- An *absence* is a node's failure of any kind. A *loss* is an absence that the other nodes have reported.
"""
