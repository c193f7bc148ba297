"""Opens the built book from its files in a headless Chromium, and uses its search."""

import json
import re
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.request import ProxyHandler, Request, build_opener

from rig.process import Process
from rig.wait import eventually

ARGUMENTS = ["--headless", "--no-sandbox", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
SEARCH = """
const bar = document.getElementById('mdbook-searchbar');
bar.value = arguments[0];
bar.dispatchEvent(new KeyboardEvent('keyup'));
return [...document.querySelectorAll('#mdbook-searchresults a')].map(link => link.getAttribute('href'));
"""


class Browser:
    def __init__(self, driver: str, book: Path):
        self.address, self.book = f"{driver}/session", book.resolve()
        wishes = {"capabilities": {"alwaysMatch": {"goog:chromeOptions": {"args": ARGUMENTS}}}}
        self.address += "/" + self.call("POST", "", wishes)["sessionId"]

    def call(self, method: str, path: str, body: dict) -> Any:
        request = Request(self.address + path, json.dumps(body).encode(), method=method)
        with build_opener(ProxyHandler({})).open(request, timeout=120) as answer:
            return json.load(answer)["value"]

    def open(self, page: str) -> None:
        self.call("POST", "/url", {"url": f"{self.book.as_uri()}/{page}"})

    def run(self, script: str, *arguments: str) -> Any:
        return self.call("POST", "/execute/sync", {"script": script, "args": arguments})

    def open_search(self) -> None:
        self.open("index.html?search=job")
        eventually("the search's index", lambda: self.search("job"))

    def search(self, question: str) -> list[str]:
        """The hits in their order, each as a page with its anchor."""
        return [re.sub(r"\?[^#]*", "", link) for link in self.run(SEARCH, question)]


@contextmanager
def browsing(book: Path) -> Iterator[Browser]:
    with tempfile.TemporaryDirectory() as logs, Process(["chromedriver", "--port=0"], Path(logs, "log")) as driver:
        port = eventually("chromedriver", lambda: re.search(r"successfully on port (\d+)", driver.log.read_text()))[1]
        browser = Browser(f"http://127.0.0.1:{port}", book)
        try:
            yield browser
        finally:
            browser.call("DELETE", "", {})
