"""The Overview tab: the open lab as cards and tiles, with verdicts above and graphs below."""
