# Looks for new bugs with new seeds. The log ends with a command that replays each finding.
name: Search
on:
  schedule:
  - cron: "23 9 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  search:
    uses: ./.github/workflows/make.yml
    with: {target: search}
