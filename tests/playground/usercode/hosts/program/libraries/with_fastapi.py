"""A web service. Its second route runs in a worker thread."""

from datetime import UTC, datetime

from fastapi import FastAPI

app, values = FastAPI(), {}


@app.put("/{key}")
async def write(key: str, value: int):
    values[key] = value


@app.get("/{key}")
def read(key: str):
    return {"value": values.get(key), "at": datetime.now(UTC)}
