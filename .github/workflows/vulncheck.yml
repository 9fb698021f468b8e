name: Vulnerabilities
on:
  schedule:
  - cron: "41 5 * * *"
  pull_request:
    paths: ["**/go.mod", hack/accepted-vulnerabilities.txt, hack/vulncheck.sh]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  vulncheck:
    uses: ./.github/workflows/make.yml
    with: {target: vulncheck}
