# `make docs` builds the site into build/docs; its pages open from disk, without a server.
site_name: Cluster playground
site_description: A deterministic simulator of distributed systems, with a dashboard, chaos scripts and lessons.
site_dir: build/docs
use_directory_urls: false
exclude_docs: |
  *.py
  __pycache__/
hooks: [docs/hooks.py]
extra_css: [site.css]

theme:
  name: material
  font: false # No page asks another server for anything.
  features: [navigation.sections, navigation.top, toc.follow]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
    - media: "(prefers-color-scheme: dark)"
      scheme: slate

plugins:
  - search

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true

# With --strict, each of these fails the build.
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

nav:
  - Home: index.md
  - Watch:
      - guide/dashboard.md
  - Script faults:
      - guide/chaos-scripts.md
      - guide/reports.md
      - guide/what-if.md
      - guide/your-kafka.md
      - guide/rare-failures.md
  - Learn and teach:
      - guide/lessons.md
      - guide/walkthroughs.md
      - guide/teaching.md
  - Write code:
      - guide/your-own-code.md
      - guide/trio-and-pytest.md
      - guide/checking-histories.md
      - guide/plug-ins.md
  - Systems:
      - systems/ring.md
      - systems/raft.md
      - systems/broker.md
      - systems/other-systems.md
      - reference/compared.md
  - Reference:
      - reference/command-line.md
      - reference/script-language.md
      - reference/settings.md
      - reference/metrics.md
      - reference/checks.md
      - reference/code-under-test.md
      - reference/lesson-files.md
      - reference/api.md
      - reference/limits.md
      - reference/compatibility.md
      - reference/glossary.md
  - Contributing:
      - contributing/architecture.md
      - contributing/recipes.md
      - contributing/speed.md
