"""Checks that several requests and the engine share: can a VM start, migrate or fail over, and does N-1 hold?"""
