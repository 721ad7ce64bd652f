"""How everything looks and reads: theme, icons, accessibility, saved settings and translation."""
