"""The Plan maintenance dialog: the forecast of a night of updates, and its rehearsal in the lab.

Begin with `dialog`. Its left side is `page` with `form`, and `planner` has their choices simulated. Its right side is
`sheet` (the forecast), `progress` (the rehearsal, see `job`) or `transcript` (a real night).
An "alternative" is a button beside a finding that changes the plan so that the finding goes away.
"""
