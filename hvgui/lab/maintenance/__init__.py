"""Plans maintenance: simulates the night on copies of the lab, and says what to know about it.

Begin with `planning.py`, which runs the stages of a plan, and `night.py`, which simulates one night. `watching.py`
records what happens in it, and `findings.py` puts that into sentences. The later stages are `ways_out.py`, `risks.py`
and `shortening.py`. `background.py` runs all of it in other processes for the window.
"""
