# Publishes the manual, with the playground in its folder `play`. The source of Pages must be GitHub Actions.
name: Pages
on: workflow_dispatch

permissions:
  contents: read
  pages: write
  id-token: write

concurrency: pages

jobs:
  publish:
    runs-on: ubuntu-latest
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: "3.15"
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: make docs
      - uses: actions/upload-pages-artifact@v3
        with:
          path: build/docs
      - id: deployment
        uses: actions/deploy-pages@v4
