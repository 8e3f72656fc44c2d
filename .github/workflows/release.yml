# A tag such as v0.1.0 becomes a draft release with all packages. A maintainer reviews and publishes it.
# Publishing pushes the image to ghcr.io/OWNER/sched and the chart to ghcr.io/OWNER/charts/sched.
name: release
on:
  push: {tags: ["v*"]}
  release: {types: [published]}
permissions: {contents: write}
jobs:
  draft:
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    steps:
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --notes-from-tag
        env: {GH_TOKEN: "${{ github.token }}"}
  packages:
    needs: draft
    strategy:
      matrix: {runs-on: [ubuntu-24.04, ubuntu-24.04-arm]}
    runs-on: ${{ matrix.runs-on }}
    permissions: {contents: write, id-token: write, attestations: write}
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo --preserve-env=PATH,DOTNET_ROOT .ci/packages
      # 'gh attestation verify FILE' then shows which commit and workflow built a file.
      - uses: actions/attest-build-provenance@v2
        with: {subject-path: "artifacts/dist/*"}
      - run: gh release upload "$GITHUB_REF_NAME" artifacts/dist/* --clobber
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
