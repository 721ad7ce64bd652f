"""Cosine, exponential and logarithm with the same result, bit for bit, on every system.

The math libraries of Windows, Linux and macOS differ in the last bit, so a lab from one system wouldn't replay on
another. These functions only add, multiply and divide, which IEEE 754 defines exactly. They are within a few units of
the last place of the true value.
"""

import math

lazy import numpy as np
lazy from numpy.typing import NDArray

type _Values = NDArray[np.float64]


_LN2_HIGH = 0.693145751953125
_LN2_LOW = 1.4286068203094172e-06
"""ln 2 in two parts, so that multiples of the first are exact."""
_LN2 = _LN2_HIGH + _LN2_LOW
_SATURATED = -50.0
"""Below this, exp(x) - 1 rounds to -1."""
_SINE = tuple((-1) ** n / math.factorial(2 * n + 1) for n in reversed(range(11)))
_EXPM1 = tuple(1 / math.factorial(n) for n in reversed(range(1, 14)))
_ATANH = tuple(1 / (2 * n + 1) for n in reversed(range(11)))


def _polynomial[T: (float, _Values)](coefficients: tuple[float, ...], x: T) -> T:
    total = x * coefficients[0]
    for coefficient in coefficients[1:-1]:
        total += coefficient
        total *= x
    return total + coefficients[-1]


def cos_of_turns(turns: _Values) -> _Values:
    """Return cos(2 pi turns)."""
    angle: _Values = (0.25 - abs(turns - turns.round())) * math.tau
    return angle * _polynomial(_SINE, angle * angle)


def acos_in_turns(cosine: float) -> float:
    """Return the turns from 0 to 0.5 whose cosine is nearest to this value, to about eight digits."""
    low, high = 0.0, 0.5
    while high - low > 1e-9:
        middle = (low + high) / 2.0
        angle = (0.25 - middle) * math.tau
        if angle * _polynomial(_SINE, angle * angle) > cosine:
            low = middle
        else:
            high = middle
    return (low + high) / 2.0


def expm1(x: float) -> float:
    """Return exp(x) - 1 for x up to 700."""
    if x < _SATURATED:
        return -1.0
    doublings = round(x / _LN2)
    rest = x - doublings * _LN2_HIGH - doublings * _LN2_LOW
    scale = math.ldexp(1.0, doublings)
    a, b, c, d, e, f, g, h, i, j, k, m, n = _EXPM1
    # This is `_polynomial`, whose loop would take twice as long.
    total = (((((a * rest + b) * rest + c) * rest + d) * rest + e) * rest + f) * rest + g
    total = (((((total * rest + h) * rest + i) * rest + j) * rest + k) * rest + m) * rest + n
    return scale * (rest * total) + (scale - 1.0)


def expm1_each(values: _Values) -> _Values:
    """Return `expm1` of each value."""
    x = np.maximum(values, _SATURATED)
    doublings = np.rint(x / _LN2)
    rest: _Values = x - doublings * _LN2_HIGH - doublings * _LN2_LOW
    scale = np.ldexp(1.0, doublings.astype(np.int32))
    result: _Values = scale * (rest * _polynomial(_EXPM1, rest)) + (scale - 1.0)
    return result


def log1p(x: float) -> float:
    """Return ln(1 + x). Raises ValueError unless x is above -1."""
    if x <= -1.0:
        raise ValueError("math domain error")
    mantissa, doublings = math.frexp(1.0 + x)
    if mantissa * mantissa < 0.5:
        mantissa = 2.0 * mantissa
        doublings = doublings - 1
    # Near 0, x has digits that 1 + x has lost.
    rest = mantissa - 1.0 if doublings else x
    ratio = rest / (2.0 + rest)
    return doublings * _LN2 + 2.0 * ratio * _polynomial(_ATANH, ratio * ratio)


def power(base: float, exponent: int) -> float:
    """Return a power with a small exponent of 0 or more."""
    return math.prod([base] * exponent, start=1.0)
