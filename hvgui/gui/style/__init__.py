"""How everything looks and reads: theme, icons, accessibility, saved settings and translation.

Most code needs `theme.py` (colors and the style sheet), `icons.py`, `translate.py` (`tr`) and `settings.py`.
`application_style.py` applies the rules of `plain_text.py` and `screen_fit.py` to every widget by itself.
"""
