"""Carries out live, quick and storage migrations, step by step."""
