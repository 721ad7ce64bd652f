"""The Balance dialog: a plan of migrations as a job. A recommendation of automatic balancing is a plan of one move."""
