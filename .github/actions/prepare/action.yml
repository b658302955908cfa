name: Prepare
description: Installs the .NET SDK and micromamba. The scripts install the rest.
runs:
  using: composite
  steps:
    - uses: actions/setup-dotnet@v6
      with:
        dotnet-version: 11.0.x
    - uses: mamba-org/setup-micromamba@v3
    # The checkout belongs to the runner's user, and the container runs as root.
    - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      shell: bash
