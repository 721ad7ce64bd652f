"""The tour of Hyper-V in the two-node test lab: its topics, what they need, and the strip that shows them."""
