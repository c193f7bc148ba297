"""Sends requests to an HTTP API. They never go through a proxy that the environment names."""

import http.client
import json
from dataclasses import dataclass, field
from typing import Any

TIMEOUT_SECONDS = 60


class Refused(OSError):
    """A request had no answer, or one that is no success. Waits tolerate it, like every `OSError`."""


def decoded(text: str) -> Any:
    """The value of a text that is JSON, and otherwise the text."""
    try:
        return json.loads(text)
    except ValueError:
        return text


@dataclass
class Answer:
    """The status is 0 if no answer came, and the data then say why."""

    status: int
    data: bytes
    headers: http.client.HTTPMessage = field(default_factory=http.client.HTTPMessage)

    @property
    def text(self) -> str:
        return self.data.decode(errors="replace")

    @property
    def body(self) -> Any:
        return decoded(self.text)


class Api:
    """The API at an address such as `http://127.0.0.1:4646`."""

    def __init__(self, address: str, token: str = "", token_header: str = "X-Nomad-Token") -> None:
        self.address = address
        self.token = token
        self._token_header = token_header

    def ask(self, method: str, path: str, body: Any = None, timeout: float = TIMEOUT_SECONDS) -> Answer:
        """Sends bytes as they are, and any other body as JSON."""
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        connection = http.client.HTTPConnection(self.address.removeprefix("http://"), timeout=timeout)
        try:
            connection.request(method, path, data, {self._token_header: self.token} if self.token else {})
            response = connection.getresponse()
            return Answer(response.status, response.read(), response.headers)
        except (OSError, http.client.HTTPException) as error:
            return Answer(0, f"no answer ({error})".encode())
        finally:
            connection.close()

    def call(self, path: str, body: Any = None, method: str | None = None, timeout: float = TIMEOUT_SECONDS) -> Any:
        """Returns the answer's body, or raises `Refused`. The method is GET without a body, and PUT with one."""
        method = method or ("GET" if body is None else "PUT")
        answer = self.ask(method, path, body, timeout)
        if not 200 <= answer.status < 300:
            raise Refused(f"{method} {path}: {answer.status} {answer.text}")
        return answer.body
