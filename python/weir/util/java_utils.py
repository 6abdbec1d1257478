"""The way in which programs for PyFlink 1.13 to 1.15 reach the settings of an environment."""

from __future__ import annotations

from typing import TypeVar

_Settings = TypeVar("_Settings")


def get_j_env_configuration(j_env: _Settings) -> _Settings:
    """Takes ``env._j_stream_execution_environment``. Pass the result to ``Configuration(j_configuration=...)``."""
    return j_env
