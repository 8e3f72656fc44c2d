# A tag such as v1.2.3 or v1.2.3-rc.1 becomes a draft release with all packages. A maintainer reviews and publishes it.
# Publishing pushes the image and the chart to the GitHub container registry of this repository's owner.
name: release
on:
  push: {tags: ["v*"]}
  release: {types: [published]}
permissions: {contents: write}
jobs:
  check:
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    permissions: {contents: read}
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - name: Check that the tag is the version
        run: |
          version=$(dotnet msbuild server/Server.csproj -getProperty:Version)
          [[ $GITHUB_REF_NAME == "v$version" ]] ||
            { echo "The tag is $GITHUB_REF_NAME, but Directory.Build.props has $version. Tag v$version." >&2; exit 1; }
      - run: .ci/audit
  draft:
    needs: check
    runs-on: ubuntu-24.04
    steps:
      # gh reads the notes from the tag in a local clone.
      - uses: actions/checkout@v4
        with: {ref: "${{ github.ref }}", persist-credentials: false}
      - run: gh release create "$GITHUB_REF_NAME" --draft --prerelease="$PRERELEASE" --verify-tag --notes-from-tag
        env: {GH_TOKEN: "${{ github.token }}", PRERELEASE: "${{ contains(github.ref_name, '-') }}"}
  packages:
    needs: draft
    strategy:
      # schedctl is linked against the runner's C library, and must start on Debian 12 and Ubuntu 22.04.
      matrix: {runs-on: [ubuntu-22.04, ubuntu-22.04-arm]}
    runs-on: ${{ matrix.runs-on }}
    permissions: {contents: write, id-token: write, attestations: write}
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - uses: mamba-org/setup-micromamba@v2
      - name: Remove Docker's container runtime, which conflicts with the distribution's
        run: if dpkg --status containerd.io; then sudo apt-get remove --yes containerd.io; fi
      - run: sudo --preserve-env=PATH,DOTNET_ROOT .ci/packages
      # 'gh attestation verify FILE' then shows which commit and workflow built a file.
      - uses: actions/attest-build-provenance@v2
        with: {subject-path: "artifacts/dist/*"}
      # There is no signing key: Sigstore certifies this workflow and tag. See docs/operate/install.md.
      - uses: sigstore/cosign-installer@v4.0.0
      - name: Sign the checksums, and verify the signature
        working-directory: artifacts/dist
        run: |
          for checksums in SHA256SUMS-*; do
            bundle=$RUNNER_TEMP/$checksums.sigstore.json
            cosign sign-blob "$checksums" --bundle "$bundle" --yes
            cosign verify-blob "$checksums" --bundle "$bundle" \
              --certificate-identity "$GITHUB_SERVER_URL/$GITHUB_WORKFLOW_REF" \
              --certificate-oidc-issuer https://token.actions.githubusercontent.com
          done
      - run: gh release upload "$GITHUB_REF_NAME" artifacts/dist/* "$RUNNER_TEMP"/*.sigstore.json --clobber
        env: {GH_TOKEN: "${{ github.token }}"}
  registry:
    if: github.event_name == 'release'
    runs-on: ubuntu-24.04
    permissions: {contents: write, packages: write}
    env: {GH_TOKEN: "${{ github.token }}"}
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - name: Log in
        run: |
          echo "REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >>"$GITHUB_ENV"
          podman login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
      - name: Push the tested images under one name
        run: |
          gh release download "$GITHUB_REF_NAME" --pattern '*-image.tar'
          podman manifest create images
          for archive in *-image.tar; do podman manifest add images "oci-archive:$archive"; done
          podman manifest push --all images "docker://$REGISTRY/sched:${GITHUB_REF_NAME#v}"
      - name: Push the chart, and attach the manifest
        run: |
          sed --in-place "s|localhost/sched|$REGISTRY/sched|" deploy/helm/values.yaml deploy/kubernetes/sched.yaml
          helm package deploy/helm
          helm push "sched-${GITHUB_REF_NAME#v}.tgz" "oci://$REGISTRY/charts"
          gh release upload "$GITHUB_REF_NAME" deploy/kubernetes/sched.yaml --clobber
