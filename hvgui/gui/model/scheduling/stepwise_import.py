"""Resolves `lazy` imports one name per step, so that the window can answer in between."""

from collections.abc import Callable, Iterator


def importing(*names: Callable[[], object]) -> Iterator[None]:
    """Import what each lambda names: `importing(lambda: SummaryTab, lambda: VmPage)`.

    A name brings all modules along that it needs. If that takes long, name something in one of those first.
    """
    for name in names:
        name()
        yield
