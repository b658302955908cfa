using System.Diagnostics;

namespace WeightSwarm.Tests.Repository;

/// <summary>Runs the dependency check of deploy/packages on a PATH that has no real package manager or sudo.</summary>
public sealed class DependencyScriptTests : IDisposable
{
    private readonly string _bin = Directory.CreateTempSubdirectory("weightswarm-path-").FullName;

    public void Dispose() => Directory.Delete(_bin, recursive: true);

    [Fact]
    public void EverythingInstalled_NeedsNoPackageManager() =>
        Assert.Equal((0, ""), Check("g++ zlib.h libtorrent/version.hpp", ("g++", "g++")));

    [Theory]
    [InlineData("dnf", "sudo dnf install gcc-c++ rb_libtorrent-devel")]
    [InlineData("pacman", "sudo pacman -S --needed gcc libtorrent-rasterbar")]
    public void MissingPackages_AreNamedForThePackageManager(string manager, string command)
    {
        var (code, error) = Check("g++ cmake libtorrent/version.hpp", (manager, "false"), ("cmake", "cmake"));

        Assert.Equal(1, code);
        Assert.Contains($"run '{command}'", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 0, "Installing jq")]
    [InlineData(100, 1, "run 'apt-get update; apt-get install --no-install-recommends jq'")]
    public void BrokenAptRepository_LeavesTheResultToTheInstallation(int installCode, int expectedCode, string message)
    {
        WriteProgram("id", "echo 0");
        WriteProgram("setpriv", "exit 0");
        WriteProgram("apt-get", $"case $1 in install) exit {installCode} ;; *) exit 100 ;; esac");

        var (code, error) = Check("jq", ("env", "env"), ("tail", "tail"));

        Assert.Equal(expectedCode, code);
        Assert.Contains(message, error, StringComparison.Ordinal);
    }

    // A child writes it, because a program cannot start while a fork of this process has it open for writing.
    private void WriteProgram(string name, string script)
    {
        using var shell = Process.Start(
            "sh", ["-c", "echo \"$1\" >\"$0\"; chmod +x \"$0\"", Path.Combine(_bin, name), $"#!/bin/sh\n{script}"]);
        shell.WaitForExit();
    }

    private (int Code, string Error) Check(string needs, params (string Name, string Program)[] installed)
    {
        var links = installed.Append((Name: "basename", Program: "basename"))
            .Select(link => $"ln -s \"$(PATH=/usr/bin:$PATH type -P {link.Program})\" \"$1/{link.Name}\"");
        var script =
            $"{string.Join('\n', links)}\n. deploy/common.sh; . deploy/lib/package-manager.sh; PATH=$1; need $2";
        using var shell = Process.Start(new ProcessStartInfo("bash", ["-euc", script, "packages", _bin, needs])
        {
            WorkingDirectory = RepositoryFiles.Root,
            RedirectStandardError = true,
        })!;
        var error = shell.StandardError.ReadToEnd();
        shell.WaitForExit();
        return (shell.ExitCode, error);
    }
}
