"""The error type for failed verifications."""


class VerificationError(Exception):
    """An export failed verification. The message gives the location and the problem."""
