"""Cases with known right answers for Health, Capacity and incidents, and ways to ask every place for them."""
