name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/ci.yml

  publish:
    needs: checks
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - name: The tag names the version
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - run: npm run release
      - name: Publish the files
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          files="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME"
          gh release create "$GITHUB_REF_NAME" dist/release/* --verify-tag --title "vlot ${GITHUB_REF_NAME#v}" \
            --notes "Install it as docs/guide/install.md says, with \`RELEASE=$files\`. Read docs/reference/upgrades.md before an upgrade."
