# Each system builds, smoke-tests and uploads its packages after its own quick tests. Publishing waits for all tests.
name: Test and build

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: build-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      # The tests run the scripts in this PowerShell, and would skip PSScriptAnalyzer if the image lost it.
      - name: Require Windows PowerShell 5.1 and PSScriptAnalyzer
        if: runner.os == 'Windows'
        shell: powershell
        run: Import-Module PSScriptAnalyzer -MinimumVersion 1.18
      - name: Run all tests, mypy, ruff and the import contracts
        run: python packaging/bootstrap.py test --all

  build:
    strategy:
      fail-fast: false
      matrix:
        include:
          # In a container with the oldest supported system, because the packages are tried where they're built.
          - os: ubuntu-latest
            container: ubuntu:22.04
            targets: deb run appimage wheel
          - os: windows-latest
            targets: windows zip
          - os: macos-latest
            targets: macos
          - os: macos-15-intel
            targets: macos
    runs-on: ${{ matrix.os }}
    container: ${{ matrix.container }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
      - name: Install Python, Qt's system libraries and the build tools
        if: runner.os == 'Linux'
        run: |
          apt-get update
          apt-get install -y software-properties-common
          add-apt-repository -y ppa:deadsnakes/ppa
          apt-get install -y python3.15 python3.15-venv binutils curl makeself gzip xz-utils \
            desktop-file-utils appstream lintian libegl1 libgl1 libxkbcommon0 libdbus-1-3 libfontconfig1 libglib2.0-0
          ln -s /usr/bin/python3.15 /usr/local/bin/python
        env:
          DEBIAN_FRONTEND: noninteractive
      # The packages contain this Python, so it must be one whose fixes are still released for Windows and macOS.
      - uses: actions/setup-python@v6
        if: runner.os != 'Linux'
        with:
          python-version: "3.15"
      # A job can't wait for one entry of another job's matrix, so these tests run here.
      - name: Run the quick tests
        run: python packaging/bootstrap.py test
      # Without a runtime file, appimagetool downloads the newest one itself, unchecked, and puts it into the AppImage.
      - name: Install appimagetool and the AppImage runtime, with their checksums
        if: runner.os == 'Linux'
        run: |
          curl --fail --location --output /tmp/appimagetool \
            https://github.com/AppImage/appimagetool/releases/download/1.9.1/appimagetool-x86_64.AppImage
          curl --fail --location --output /tmp/appimage-runtime \
            https://github.com/AppImage/type2-runtime/releases/download/20251108/runtime-x86_64
          sha256sum --check --strict <<END
          ed4ce84f0d9caff66f50bcca6ff6f35aae54ce8135408b3fa33abfc3cb384eb0  /tmp/appimagetool
          2fca8b443c92510f1483a883f60061ad09b46b978b2631c807cd873a47ec260d  /tmp/appimage-runtime
          END
          install /tmp/appimagetool /usr/local/bin/appimagetool
          echo "HVGUI_APPIMAGE_RUNTIME=/tmp/appimage-runtime" >> "$GITHUB_ENV"
      - name: Install NSIS
        if: runner.os == 'Windows'
        shell: pwsh
        run: |
          choco install nsis --no-progress --yes
          echo "C:\Program Files (x86)\NSIS" >> $env:GITHUB_PATH
      - name: Build the packages and smoke-test the frozen program
        run: python packaging/build.py ${{ matrix.targets }}
        env:
          APPIMAGE_EXTRACT_AND_RUN: "1"
      - name: Validate the desktop files and the Debian package
        if: runner.os == 'Linux'
        run: |
          desktop-file-validate resources/desktop/hvgui.desktop
          appstreamcli validate --no-net resources/desktop/io.github.hvgui.hvgui.metainfo.xml
          lintian --fail-on error dist/*.deb
      - name: Install the Debian package and smoke-test it
        if: runner.os == 'Linux'
        run: |
          apt-get install -y ./dist/hvgui_*.deb
          cd / && hvgui --version && hvgui --smoke
          apt-get purge -y hvgui
      - name: Extract the portable zip and smoke-test the program
        if: runner.os == 'Windows'
        shell: pwsh
        run: |
          $zip = Get-Item dist\hvgui-*-portable.zip
          Expand-Archive -LiteralPath $zip.FullName -DestinationPath "$env:RUNNER_TEMP\portable"
          & "$env:RUNNER_TEMP\portable\hvgui\hvgui-console.exe" --smoke
          if ($LASTEXITCODE -ne 0) { exit $LASTEXITCODE }
      - name: Run the Windows installer and smoke-test the program
        if: runner.os == 'Windows'
        shell: pwsh
        run: |
          $setup = Get-Item dist\hvgui-*-setup.exe
          Start-Process -Wait -FilePath $setup -ArgumentList "/S"
          $program = "$env:LOCALAPPDATA\Programs\hvgui\hvgui-console.exe"
          & $program --version
          & $program --smoke
          if ($LASTEXITCODE -ne 0) { exit $LASTEXITCODE }
      - uses: actions/upload-artifact@v7
        with:
          name: hvgui-${{ matrix.os }}
          path: dist/*
          if-no-files-found: error

  # The only job that reaches a real Hyper-V. GitHub doesn't support nested VMs, so no release waits for it.
  hyper-v:
    strategy:
      fail-fast: false
      matrix:
        # Both come with Hyper-V and without Failover Clustering.
        os: [windows-2022, windows-2025]
    runs-on: ${{ matrix.os }}
    continue-on-error: true
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - name: Read and change a tiny VM through hvgui
        shell: pwsh
        run: python packaging/check_hyper_v.py --yes --folder $env:RUNNER_TEMP --report hyper-v-check.json
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: check-of-hyper-v-${{ matrix.os }}
          path: hyper-v-check.json

  release:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: [test, build]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          pattern: hvgui-*
          path: dist
          merge-multiple: true
      - name: Check the packages and publish them with their checksums
        run: |
          cd dist
          cat ./*.sha256 | tr -d '\r' > SHA256SUMS
          rm ./*.sha256
          sha256sum --check SHA256SUMS
          gh release create "$GITHUB_REF_NAME" ./* --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
