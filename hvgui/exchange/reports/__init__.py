"""HTML reports, each a single file without scripts."""
