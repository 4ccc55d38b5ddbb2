"""What users state themselves, in a class or in a lab's `rules.py`: rules, types of request, and a model of answers.

`rulebook` loads that code. `declared` is the part of it that is plain data, which settings and recordings carry. The
`referee` applies the rules after each step, `results` turns its findings into checks, and `requests` draws and checks
the requests.
"""
