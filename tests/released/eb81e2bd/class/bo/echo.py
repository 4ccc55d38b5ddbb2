raise SystemError("not yet")
