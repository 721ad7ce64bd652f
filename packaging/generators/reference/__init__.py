"""The guide's tables, made from the parsers and records that they describe."""
