"""What measurements and analyses return: metrics, assessments, validation reports, what-if results and plans."""
