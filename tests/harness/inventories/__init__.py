"""Builders of inventories: sound, sick and half read."""
