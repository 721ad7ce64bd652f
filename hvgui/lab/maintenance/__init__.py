"""Plans maintenance: simulates a patch night on copies of the lab, and reports what an administrator should know.

A *night* is one simulated run of rolling maintenance, and the *choices* are what the user enters for it (`choices.py`).
A *finding* is one thing to know about a night, such as a VM's downtime. An *alternative* is a change of the choices
that removes a finding, and a *shortcut* is one that saves time.

Begin with `planning.py`, which runs the stages of a plan, and `night.py`, which simulates one night. `watching.py`
records what happens in it, and `findings.py` puts that into sentences. The later stages are `alternatives.py`,
`risks.py` and `shortening.py`. `background.py` runs all of it in other processes for the window.
"""
