# A tag such as v1.2.3 or v1.2.3-rc.1 becomes a draft release with all packages. A maintainer reviews and publishes it.
# Publishing pushes the image and the chart to the GitHub container registry of this repository's owner.
name: release
on:
  push: {tags: ["v*"]}
  release: {types: [published]}
# Actions are pinned by commit, because a tag can be moved.
permissions: {contents: read}
jobs:
  check:
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: {persist-credentials: false}
      - uses: actions/setup-dotnet@67a3573c9a986a3f9c594539f4ab511d57bb3ce9 # v4.3.1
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
    permissions: {contents: write}
    steps:
      # gh reads the notes from the tag in a local clone.
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: {ref: "${{ github.ref }}", persist-credentials: false}
      - run: gh release create "$GITHUB_REF_NAME" --draft --prerelease="$PRERELEASE" --verify-tag --notes-from-tag
        env: {GH_TOKEN: "${{ github.token }}", PRERELEASE: "${{ contains(github.ref_name, '-') }}"}
  # This job installs third-party software as root, so it can neither sign nor change the release.
  packages:
    needs: draft
    strategy:
      # schedctl is linked against the runner's C library, and must start on Debian 12 and Ubuntu 22.04.
      matrix: {runs-on: [ubuntu-22.04, ubuntu-22.04-arm]}
    runs-on: ${{ matrix.runs-on }}
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: {persist-credentials: false}
      - uses: actions/setup-dotnet@67a3573c9a986a3f9c594539f4ab511d57bb3ce9 # v4.3.1
        with: {global-json-file: global.json}
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
      - name: Remove Docker's container runtime, which conflicts with the distribution's
        run: if dpkg --status containerd.io; then sudo apt-get remove --yes containerd.io; fi
      - run: sudo --preserve-env=PATH,DOTNET_ROOT .ci/packages
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with: {name: "dist-${{ matrix.runs-on }}", path: artifacts/dist, if-no-files-found: error, retention-days: 7}
  # This job holds the signing identity. It runs only GitHub's actions and the signer, and nothing that was built.
  sign:
    needs: packages
    runs-on: ubuntu-24.04
    permissions: {contents: write, id-token: write, attestations: write}
    steps:
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with: {pattern: dist-*, path: dist, merge-multiple: true}
      - run: sha256sum --check --strict SHA256SUMS-*
        working-directory: dist
      # 'gh attestation verify FILE' then shows which commit and workflow built a file.
      - uses: actions/attest-build-provenance@e8998f949152b193b063cb0ec769d69d929409be # v2.4.0
        with: {subject-path: "dist/*"}
      # There is no signing key: Sigstore certifies this workflow and tag. See docs/operate/install.md.
      - uses: sigstore/cosign-installer@faadad0cce49287aee09b3a48701e75088a2c6ad # v4.0.0
      - name: Sign the checksums, and verify the signature
        working-directory: dist
        run: |
          for checksums in SHA256SUMS-*; do
            bundle=$RUNNER_TEMP/$checksums.sigstore.json
            cosign sign-blob "$checksums" --bundle "$bundle" --yes
            cosign verify-blob "$checksums" --bundle "$bundle" \
              --certificate-identity "$GITHUB_SERVER_URL/$GITHUB_WORKFLOW_REF" \
              --certificate-oidc-issuer https://token.actions.githubusercontent.com
          done
      - run: gh release upload "$GITHUB_REF_NAME" dist/* "$RUNNER_TEMP"/*.sigstore.json --clobber
        env: {GH_TOKEN: "${{ github.token }}", GH_REPO: "${{ github.repository }}"}
  registry:
    if: github.event_name == 'release'
    runs-on: ubuntu-24.04
    permissions: {contents: write, packages: write, id-token: write}
    env: {GH_TOKEN: "${{ github.token }}"}
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: {persist-credentials: false}
      - uses: sigstore/cosign-installer@faadad0cce49287aee09b3a48701e75088a2c6ad # v4.0.0
      # A draft's files can be replaced until it is published.
      - name: Download the images, and verify them against the signed checksums
        run: |
          gh release download "$GITHUB_REF_NAME" --pattern '*-image.tar' --pattern 'SHA256SUMS-*'
          for bundle in SHA256SUMS-*.sigstore.json; do
            checksums=${bundle%.sigstore.json}
            cosign verify-blob "$checksums" --bundle "$bundle" \
              --certificate-identity "$GITHUB_SERVER_URL/$GITHUB_WORKFLOW_REF" \
              --certificate-oidc-issuer https://token.actions.githubusercontent.com
            cat "$checksums" >>"$RUNNER_TEMP/signed"
          done
          sha256sum -- *-image.tar | sort >"$RUNNER_TEMP/downloaded"
          grep -- '-image\.tar$' "$RUNNER_TEMP/signed" | sort | diff - "$RUNNER_TEMP/downloaded"
      - name: Log in
        run: |
          echo "REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >>"$GITHUB_ENV"
          podman login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          cosign login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
      - name: Push the tested images under one name, and sign them
        run: |
          podman manifest create images
          for archive in *-image.tar; do podman manifest add images "oci-archive:$archive"; done
          podman manifest push --all --digestfile "$RUNNER_TEMP/digest" images \
            "docker://$REGISTRY/sched:${GITHUB_REF_NAME#v}"
          cosign sign --recursive --yes "$REGISTRY/sched@$(<"$RUNNER_TEMP/digest")"
      - name: Push and sign the chart, and attach the manifest
        run: |
          sed --in-place "s|localhost/sched|$REGISTRY/sched|" deploy/helm/values.yaml deploy/kubernetes/sched.yaml
          helm package deploy/helm
          helm push "sched-${GITHUB_REF_NAME#v}.tgz" "oci://$REGISTRY/charts" 2>&1 | tee "$RUNNER_TEMP/pushed"
          digest=$(grep --only-matching --perl-regexp '^Digest: \Ksha256:[0-9a-f]{64}' "$RUNNER_TEMP/pushed")
          cosign sign --yes "$REGISTRY/charts/sched@$digest"
          gh release upload "$GITHUB_REF_NAME" deploy/kubernetes/sched.yaml --clobber
