"""Files of gigabytes that take no space on any system: `truncate` would write zeros on Windows."""

from hvgui.exchange.files.sparse_files import make_sparse, set_length


def resize(path, size_bytes):
    """Create, shorten or extend a file."""
    with path.open("r+b" if path.exists() else "wb") as file:
        make_sparse(file)
        set_length(file, size_bytes)
