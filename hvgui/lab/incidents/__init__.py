"""What has happened in a cluster, as a list of incidents: outages, drains, maintenance and changes.

For a lab, begin with `incident_log.py`, which groups its events, and `from_events.py`, which makes the result. For a
real cluster, `from_logs` reads Windows' events and `from_readings` the states that were seen while following it.
`simulated_logs` writes the events that Windows would log for a lab.

Terms:
- An *account* is the finished record that the window and reports show: `IncidentAccount` for one incident, and
  `WhatHappened` for all of them.
- A *part* is something that fails: a node, a volume, a network, the witness.
- A *span* is a time that a part or VM spends in one state. Its *course* is the list of its spans in one incident.
- A *blind spot* is a time about which nothing was read, so that the lack of an incident proves nothing.
"""
