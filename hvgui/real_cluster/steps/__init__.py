"""Carries out a few kinds of steps on a followed cluster, once the user has allowed that."""
