"""The command `curl` for a simulated node. It has the options with which people send a request to their server."""

import sys
from argparse import ArgumentParser, ArgumentTypeError, Namespace
from collections.abc import Sequence
from contextlib import closing
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import NoReturn
from urllib.parse import quote_plus, urljoin, urlsplit

MOST_REDIRECTS = 10
JSON = "application/json"
OF_THE_OUTPUT = ("-s", "--silent", "-S", "--show-error", "-i", "--include", "-v", "--verbose", "-f", "--fail")


class Parser(ArgumentParser):
    def error(self, message: str) -> NoReturn:
        raise ValueError(f"the simulated curl takes one URL and -X, -H, -d, --json, -G, -L and -m ({message})")


def _content(text: str) -> str:
    try:
        return Path(text[1:]).read_text("utf-8") if text.startswith("@") else text
    except OSError as error:
        raise ArgumentTypeError(f"{text[1:]}: {error.strerror}") from None


def _encoded(text: str) -> str:
    name, equals, value = text.partition("=")
    return f"{name}={quote_plus(value)}" if equals else quote_plus(text)


def parse(arguments: Sequence[str]) -> Namespace:
    """A pipe, as to `jq`, ends the arguments. Raises ValueError."""
    parser = Parser("curl", add_help=False, allow_abbrev=False)
    parser.add_argument("url", type=lambda url: url if "://" in url else f"http://{url}")
    parser.add_argument("-X", "--request")
    parser.add_argument("-H", "--header", action="append", default=[])
    parser.add_argument("-d", "--data", "--data-binary", action="append", default=[], type=_content)
    parser.add_argument("--data-raw", action="append", dest="data")
    parser.add_argument("--data-urlencode", action="append", dest="data", type=_encoded)
    parser.add_argument("--json", type=_content)
    parser.add_argument("-G", "--get", action="store_true")
    parser.add_argument("-L", "--location", action="store_true")
    parser.add_argument("-m", "--max-time", type=float)
    parser.add_argument(*OF_THE_OUTPUT, "--url", action="store_true")
    parser.add_argument("-o", "--output", "-w", "--write-out", "--connect-timeout")
    options = parser.parse_args(arguments[: [*arguments, "|"].index("|")])
    if not options.url.startswith("http://"):
        raise ValueError("the simulated curl speaks only http://")
    return options


def _request(options: Namespace) -> tuple[int, str]:
    """The status and the body of the last response."""
    url = options.url
    body = "&".join(options.data) if options.data else options.json
    if options.get and body:
        url = f"{url}{'&' if '?' in url else '?'}{body}"
        body = None
    given = {name.title(): value.strip() for name, _, value in (text.partition(":") for text in options.header)}
    for _ in range(MOST_REDIRECTS):
        headers = {"User-Agent": "curl", "Accept": JSON if options.json else "*/*"}
        if body is not None:
            headers["Content-Type"] = JSON if options.json else "application/x-www-form-urlencoded"
        parts = urlsplit(url)
        method = options.request or ("GET" if body is None else "POST")
        target = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
        with closing(HTTPConnection(parts.netloc, timeout=options.max_time or None)) as connection:
            connection.request(method, target, body and body.encode(), headers | given)
            response = connection.getresponse()
            status = response.status
            location = response.getheader("Location")
            text = response.read()
        if not (options.location and location and status // 100 == 3):
            break
        url = urljoin(url, location)
        body = body if status in (307, 308) else None
    return status, " ".join(text.decode(errors="replace").split())


def main() -> str | None:
    """Returns what has gone wrong. As with `--fail`, that includes a status of 400 or more."""
    try:
        status, text = _request(parse(sys.argv[1:]))
    except (OSError, HTTPException) as error:
        return f"curl: {error}"
    if status >= 400:
        return f"curl: HTTP {status} {text}"
    print(f"HTTP {status} {text}")
    return None
