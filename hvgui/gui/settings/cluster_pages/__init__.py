"""The pages of the Settings of the cluster. Virtual machines have those of `rule_pages` too."""
