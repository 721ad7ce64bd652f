"""The scenes for the pictures of the guide, and the files that they are saved in."""
