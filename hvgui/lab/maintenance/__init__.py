"""Plans maintenance: simulates the night on copies of the lab, and says what to know about it."""
