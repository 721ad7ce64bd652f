"""Compiles the program and the tests. Otherwise each process of a first test run would do that for itself."""

import compileall

import tests.conftest  # noqa: F401  it decides where compiled files go

if __name__ == "__main__":
    for folder in ("hvgui", "tests"):
        compileall.compile_dir(folder, quiet=2)  # pytest reports a syntax error.
