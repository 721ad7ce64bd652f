"""What has happened in a cluster, as a list of incidents.

For a lab, begin with `incident_log.py`, which groups its events, and `from_events.py`, which makes the result. For a
real cluster, `from_logs` reads Windows' events and `from_readings` the states that were seen while following it.
`simulated_logs` writes the events that Windows would log for a lab.
"""
