name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      first:
        description: The first random seed, to repeat an earlier night. Default is a new one.
        required: false

permissions:
  contents: read

jobs:
  plan:
    runs-on: ubuntu-24.04
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
      first: ${{ steps.list.outputs.first }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        env:
          FIRST: ${{ inputs.first }}
        run: |
          echo "jobs=$(.ci/run-steps --jobs nightly)" >> "$GITHUB_OUTPUT"
          echo "first=${FIRST:-$(date +%s)000}" >> "$GITHUB_OUTPUT"

  nightly:
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.plan.outputs.jobs) }}
    uses: ./.github/workflows/debian.yml
    with:
      name: nightly-${{ matrix.job }}
      command: make nightly STEPS=${{ matrix.job }}
      first: ${{ needs.plan.outputs.first }}
      minutes: 300
