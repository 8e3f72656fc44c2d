#!/usr/bin/env bash
# Writes the packages of a release to the directory OUT: packages.sh OUT
# 'make dist' calls it after 'make packages', and sets SOURCE_DATE_EPOCH.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

version=$(dotnet msbuild server/Server.csproj -getProperty:Version)
runtime=$(dotnet --info | awk '/RID:/ { print $2 }')
dotnet=$(dirname "$(realpath "$(command -v dotnet)")")

out=$(realpath --canonicalize-missing "$1")
rm -rf "$out"
mkdir -p "$out"
work=$(mktemp --directory)

# 'make publish' would reuse the libraries that are precompiled for a self-contained program, and then abort at startup.
trap 'rm -rf "$work" artifacts/obj/*/release_*/R2R' EXIT

# publish PROJECT RUNTIME DIR OPTION...
publish() {
    dotnet publish "$1" --configuration Release --runtime "$2" --output "$3" --verbosity quiet \
        --property:PublishDocumentationFiles=false --property:PublishReferencesDocumentationFiles=false "${@:4}"
    rm -f "$3"/{createdump,*.dbg}
    cp server/THIRD-PARTY.txt "$3"
    cp "$dotnet/LICENSE.txt" "$3/DOTNET-LICENSE.txt"
    cp "$dotnet/ThirdPartyNotices.txt" "$3/DOTNET-THIRD-PARTY.txt"
}

# archive DIR NAME: writes the directory to NAME.tar.gz, without this machine's users, umask and times.
archive() {
    tar --create --sort=name --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX --mtime="@$SOURCE_DATE_EPOCH" \
        --directory "$(dirname "$1")" "$(basename "$1")" | gzip --no-name >"$out/$2.tar.gz"
}

# schedctl RUNTIME OPTION...: writes an archive with schedctl alone, a single file.
schedctl() {
    publish cli/Cli.csproj "$1" "$work/$1/schedctl" "${@:2}"
    cp LICENSE "$work/$1/schedctl"
    archive "$work/$1/schedctl" "schedctl-$version-$1"
}

# The node brings its own .NET. schedctl is machine code, which can only be made for the system of this machine. For the
# others it brings its own .NET, too. One machine is enough for these and for the client packages.
publish server/Server.csproj "$runtime" "$work/schedd" --self-contained --property:PublishReadyToRun=true
schedctl "$runtime" --property:PublishAot=true
if [[ $runtime == linux-x64 ]]; then
    cp artifacts/packages/{*."$version".nupkg,schedclient-"$version".tgz} "$out"
    cp "artifacts/packages/schedclient-${version/-rc./rc}-py3-none-any.whl" "$out" # Python writes 1.2.3rc1.
    for other in osx-arm64 win-x64; do
        schedctl $other --self-contained --property:PublishReadyToRun=true --property:PublishReadyToRunComposite=false \
            --property:PublishSingleFile=true --property:EnableCompressionInSingleFile=true
    done
fi

native=$work/$runtime/schedctl/schedctl

# The server archive unpacks to 'sched', because the units expect the programs in /opt/sched.
cp -r "$work/schedd" "$work/sched"
cp "$native" deploy/*.service LICENSE "$work/sched"
find "$work/sched" -type f -exec chmod 644 {} +
chmod 755 "$work"/sched/{schedd,schedctl}
archive "$work/sched" "sched-$version-$runtime"

deploy/deb/build.sh "$work/schedd" "$native" "$version" "$out"
deploy/image/build.py "$work/schedd" "$native" "$version" \
    "$out/sched-$version-$runtime-image.tar"
deploy/sbom.py "$version" "$work/schedd/schedd.deps.json" "artifacts/bin/Cli/release_$runtime/schedctl.deps.json" \
    >"$out/sched-$version-$runtime.cdx.json"
(cd "$out" && sha256sum -- * >"SHA256SUMS-$runtime")
