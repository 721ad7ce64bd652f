"""What a patch night adds to a drain and a resume, and which of them is next."""
