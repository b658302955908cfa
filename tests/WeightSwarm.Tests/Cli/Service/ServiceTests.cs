using WeightSwarm.Cli.Service;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Cli.Service;

public class ServiceTests
{
    private const string UnitPath = "/etc/systemd/system/weightswarm.service";

    [Fact]
    public async Task Install_OnAFreshMachine_CopiesTheProgramAndStartsTheUnit()
    {
        using var machine = new FakeMachine { Results = { ["getent"] = new ExternalProgramResult(2, "") } };
        var result = await Run(machine, "install", "--folder", "/mnt/disk one");
        Assert.True(result.Code == 0, result.Error);
        Assert.Equal(
        [
            "getent passwd weightswarm",
            "getent group weightswarm",
            "groupadd --system weightswarm",
            "useradd --system --gid weightswarm --no-create-home --home-dir /var/lib/weightswarm "
                + "--shell /usr/sbin/nologin weightswarm",
            "install -d -o weightswarm -g weightswarm -m 0750 /var/lib/weightswarm",
            "chgrp weightswarm /etc/weightswarm/weightswarm.toml",
            "chmod g=r,o= /etc/weightswarm/weightswarm.toml",
            "create for weightswarm: /mnt/disk one",
            "systemctl daemon-reload",
            "systemctl enable weightswarm.service",
            "systemctl restart weightswarm.service",
            "systemctl is-active weightswarm.service",
            "systemctl is-enabled weightswarm.service",
        ], machine.Runs);
        Assert.Equal("native", File.ReadAllText(machine.Root + "/usr/local/lib/weightswarm/libe_sqlite3.so"));
        Assert.Equal("program", File.ReadAllText(machine.Root + "/usr/local/bin/weightswarm"));
        var unit = File.ReadAllLines(machine.Root + UnitPath);
        Assert.Contains(
            "ExecStart=/usr/local/bin/weightswarm --state /var/lib/weightswarm daemon $WEIGHTSWARM_OPTIONS", unit);
        Assert.Contains("ExecReload=/usr/local/bin/weightswarm --state /var/lib/weightswarm config reload", unit);
        Assert.Contains(
            "ReadWritePaths=\"-/mnt/disk one\"", File.ReadAllLines(machine.Root + SystemdFolderAccessDropIn.Path));
    }

    [Fact]
    public async Task Install_FromTheArchive_CopiesTheManualToWhereHelpFindsIt()
    {
        using var machine = new FakeMachine();
        WorldReadableFileWriter.Write(machine.Root + "/built/manual/docs/add-models.md", "# Add models");
        var installed = machine.Root + "/usr/local/lib/weightswarm";

        Assert.Equal(0, (await Run(machine, "install")).Code);

        var run = new CliRun { Machine = machine.Machine with { ProgramFolder = installed } };
        var help = await run.RunAsync(["help", "add"]);
        Assert.EndsWith($"Manual: {installed}/manual/docs/add-models.md\n", help.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Install_Twice_KeepsTheServiceUserAndReplacesTheProgram()
    {
        using var machine = new FakeMachine();
        Assert.Equal(0, (await Run(machine, "install")).Code);
        File.WriteAllText(machine.Root + "/built/weightswarm", "newer program");
        Assert.Equal(0, (await Run(machine, "install")).Code);
        Assert.DoesNotContain(machine.Runs, line => line.StartsWith("useradd", StringComparison.Ordinal));
        Assert.Equal("newer program", File.ReadAllText(machine.Root + "/usr/local/bin/weightswarm"));
    }

    [Fact]
    public async Task Install_WritesAConfigurationFile_ButNeverOverwritesOne()
    {
        using var machine = new FakeMachine();
        var path = machine.Root + "/etc/weightswarm/weightswarm.toml";
        Assert.Equal(0, (await Run(machine, "install")).Code);
        Assert.Contains("#upload = \"5 MB/s\"", File.ReadAllLines(path));
        File.WriteAllText(path, "mine");
        Assert.Equal(0, (await Run(machine, "install")).Code);
        Assert.Equal("mine", File.ReadAllText(path));
    }

    [Fact]
    public async Task Install_WithoutSystemd_ReportsSkippedSteps()
    {
        using var machine = new FakeMachine(hasSystemd: false);
        var result = await Run(machine, "install");
        Assert.Equal(0, result.Code);
        Assert.DoesNotContain(machine.Runs, line => line.StartsWith("systemctl", StringComparison.Ordinal));
        Assert.Contains("skipped 'systemctl enable weightswarm.service'", result.Error, StringComparison.Ordinal);
        Assert.True(File.Exists(machine.Root + UnitPath));
    }

    [Fact]
    public async Task WithoutSystemd_EveryAdviceRunsTheDaemonAsTheServiceUser()
    {
        const string start =
            "sudo runuser -u weightswarm -- /usr/local/bin/weightswarm --state /var/lib/weightswarm daemon";
        using var machine = new FakeMachine(hasSystemd: false);
        var check = new SystemdServiceCheck(machine.Machine, SystemdServiceUnit.StateFolder, CancellationToken.None);
        var error = new CommandException(ErrorCode.DaemonUnreachable, "");
        Assert.Equal(
            $"sudo weightswarm service install && {start}", (await check.DiagnoseUnreachableAsync(error)).Command);

        Assert.Contains(start, (await Run(machine, "install")).Error, StringComparison.Ordinal);

        Assert.Equal(start, (await check.DiagnoseUnreachableAsync(error)).Command);
        Assert.Contains(start, check.RestartRemedy, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Install_CopiesOnlyTheProgramsOwnFiles()
    {
        using var machine = new FakeMachine();
        Directory.CreateDirectory(machine.Root + "/built/state");
        string[] own = ["weightswarm.dll", "Tomlyn.dll", "libstdc++.so.6"];
        string[] others = ["weightswarm-backup.key", "weightswarm.toml", "state/node.key", "other.dll", "libother.so"];
        foreach (var name in own.Concat(others)) File.WriteAllText($"{machine.Root}/built/{name}", name);
        File.Copy(AppContext.BaseDirectory + "weightswarm.deps.json", machine.Root + "/built/weightswarm.deps.json");

        Assert.Equal(0, (await Run(machine, "install")).Code);

        var installed = machine.Root + InstalledProgramFiles.CopiedFolder;
        Assert.Equal(own, own.Concat(others).Where(name => File.Exists($"{installed}/{name}")));
    }

    [Fact]
    public async Task Install_ProgramWithoutItsLibraries_KeepsTheInstalledOne()
    {
        using var machine = new FakeMachine();
        Assert.Equal(0, (await Run(machine, "install")).Code);
        File.Delete(machine.Root + "/built/libe_sqlite3.so");

        var result = await Run(machine, "install");

        Assert.Equal(1, result.Code);
        Assert.Contains("libe_sqlite3.so is missing", result.Error, StringComparison.Ordinal);
        Assert.True(File.Exists(machine.Root + "/usr/local/lib/weightswarm/libe_sqlite3.so"));
    }

    [Fact]
    public async Task Install_BuildWithTheSystemsLibtorrent_IsRefused()
    {
        using var machine = new FakeMachine();
        File.Delete(machine.Root + "/built/libtorrent-rasterbar.so.2.0");
        File.Copy(AppContext.BaseDirectory + "weightswarm.deps.json", machine.Root + "/built/weightswarm.deps.json");

        var result = await Run(machine, "install");

        Assert.Equal(1, result.Code);
        Assert.Contains("./deploy/build", result.Error, StringComparison.Ordinal);
        Assert.False(File.Exists(machine.Root + UnitPath));
    }

    [Fact]
    public async Task Install_PackagedProgram_CopiesNothing()
    {
        using var machine = new FakeMachine(programFolder: "/usr/lib/weightswarm");
        Assert.Equal(0, (await Run(machine, "install")).Code);
        Assert.False(Directory.Exists(machine.Root + "/usr/local"));
        Assert.Contains(
            "ExecStart=/usr/lib/weightswarm/weightswarm --state /var/lib/weightswarm daemon $WEIGHTSWARM_OPTIONS",
            File.ReadAllLines(machine.Root + UnitPath));
    }

    [Theory]
    [InlineData("install")]
    [InlineData("uninstall")]
    public async Task Changes_WithoutRoot_AreRejected(string subcommand)
    {
        using var machine = new FakeMachine(isRoot: false);
        var result = await Run(machine, subcommand);
        Assert.Equal(5, result.Code);
        Assert.Contains($"run 'sudo weightswarm service {subcommand}'", result.Error, StringComparison.Ordinal);
        Assert.Empty(machine.Runs);
    }

    [Fact]
    public async Task Install_PackagedUnit_RemovesTheOverridingUnit()
    {
        using var machine = new FakeMachine(programFolder: "/usr/lib/weightswarm");
        WorldReadableFileWriter.Write(machine.Root + SystemdServiceUnit.PackagedPath, "the package's");
        WorldReadableFileWriter.Write(machine.Root + UnitPath, "ReadWritePaths=/mnt/disk2\n");
        var result = await Run(machine, "install");
        Assert.True(result.Code == 0, result.Error);
        Assert.False(File.Exists(machine.Root + UnitPath));
        Assert.Contains("ReadWritePaths=-/mnt/disk2", File.ReadAllLines(machine.Root + SystemdFolderAccessDropIn.Path));
        Assert.Contains("/usr/lib/systemd/system/weightswarm.service", result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Install_PackageOverSourceBuild_RemovesThatBuildAndHonoursNoStart()
    {
        using var machine = new FakeMachine();
        Assert.Equal(0, (await Run(machine, "install")).Code);
        WorldReadableFileWriter.Write(machine.Root + SystemdServiceUnit.PackagedPath, "the package's");
        machine.Runs.Clear();
        var run = new CliRun { Machine = machine.Machine with { ProgramFolder = "/usr/lib/weightswarm" } };
        Assert.Equal(0, (await run.RunAsync(["service", "install", "--no-start"])).Code);
        Assert.False(Path.Exists(machine.Root + UnitPath));
        Assert.False(Path.Exists(machine.Root + "/usr/local/bin/weightswarm"));
        Assert.False(Path.Exists(machine.Root + "/usr/local/lib/weightswarm"));
        Assert.DoesNotContain(machine.Runs, line => line.Contains(" enable", StringComparison.Ordinal)
            || line.Contains("start", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Install_SelfContainedProgram_CopiesNoRuntime()
    {
        Assert.Null(HostMachine.FindDotnet("/opt/weightswarm/", "/opt/weightswarm"));
        Assert.Equal(
            "/opt/dotnet", HostMachine.FindDotnet("/opt/dotnet/shared/Microsoft.NETCore.App/10.0.1/", "/opt/w/"));
        using var machine = new FakeMachine();
        var run = new CliRun { Machine = machine.Machine with { DotnetFolder = null } };
        Assert.Equal(0, (await run.RunAsync(["service", "install"])).Code);
        Assert.Equal(
            machine.Root + "/usr/local/lib/weightswarm/weightswarm",
            new FileInfo(machine.Root + "/usr/local/bin/weightswarm").LinkTarget);
    }

    [Fact]
    public async Task Install_WithDotnetInAHomeFolder_CopiesTheRuntime()
    {
        using var machine = new FakeMachine();
        WorldReadableFileWriter.Write(machine.Root + "/home/ann/.dotnet/host/fxr/10/libhostfxr.so", "host");
        WorldReadableFileWriter.Write(machine.Root + "/home/ann/.dotnet/shared/App/10/App.dll", "shared");
        WorldReadableFileWriter.Write(machine.Root + "/home/ann/.dotnet/sdk/10/big.dll", "not needed to run it");
        var run = new CliRun { Machine = machine.Machine with { DotnetFolder = machine.Root + "/home/ann/.dotnet" } };
        var result = await run.RunAsync(["service", "install"]);
        Assert.True(result.Code == 0, result.Error);
        var installed = machine.Root + "/usr/local/lib/weightswarm";
        Assert.Equal("host", File.ReadAllText(installed + "/dotnet/host/fxr/10/libhostfxr.so"));
        Assert.Equal("shared", File.ReadAllText(installed + "/dotnet/shared/App/10/App.dll"));
        Assert.False(Directory.Exists(installed + "/dotnet/sdk"));
        var command = machine.Root + "/usr/local/bin/weightswarm";
        Assert.Equal(
            """
            #!/bin/sh
            DOTNET_ROOT=/usr/local/lib/weightswarm/dotnet exec /usr/local/lib/weightswarm/weightswarm "$@"

            """, File.ReadAllText(command));
        Assert.Equal(0, (await Run(machine, "uninstall")).Code);
        Assert.False(Path.Exists(command));
    }

    [Fact]
    public async Task Install_OwnerOnlyFiles_BecomeWorldReadable()
    {
        using var machine = new FakeMachine();
        const UnixFileMode own = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        File.SetUnixFileMode(machine.Root + "/built/weightswarm", own);
        File.SetUnixFileMode(machine.Root + "/built/libe_sqlite3.so", UnixFileMode.UserRead);
        Assert.Equal(0, (await Run(machine, "install")).Code);
        var installed = machine.Root + "/usr/local/lib/weightswarm";
        var (folder, file) = ((UnixFileMode)Convert.ToInt32("755", 8), (UnixFileMode)Convert.ToInt32("644", 8));
        Assert.Equal(folder, File.GetUnixFileMode(installed));
        Assert.Equal(folder, File.GetUnixFileMode(installed + "/weightswarm"));
        Assert.Equal(file, File.GetUnixFileMode(installed + "/libe_sqlite3.so"));
        Assert.Equal(file, File.GetUnixFileMode(machine.Root + UnitPath));
    }

    [Fact]
    public async Task Install_WhenAProgramFails_ReportsCommandAndOutput()
    {
        using var machine = new FakeMachine { Results = { ["systemctl restart"] = new(1, "no such unit") } };
        var result = await Run(machine, "install");
        Assert.Equal(1, result.Code);
        Assert.Contains("'systemctl restart weightswarm.service' exited with code 1: no such unit", result.Error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task DryRun_PrintsTheUnit_AndChangesNothing()
    {
        using var machine = new FakeMachine(isRoot: false);
        var result = await Run(machine, "install", "--dry-run");
        Assert.Equal((0, ""), (result.Code, result.Error));
        Assert.Contains("Type=notify\n", result.Out, StringComparison.Ordinal);
        Assert.Contains("WatchdogSec=", result.Out, StringComparison.Ordinal);
        // The first setting crashes .NET. The second stops the daemon from detecting that the system has not rebooted.
        Assert.DoesNotContain("\nMemoryDenyWriteExecute=", result.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("\nProcSubset=", result.Out, StringComparison.Ordinal);
        Assert.Empty(machine.Runs);
        Assert.False(Directory.Exists(machine.Root + "/etc"));
    }

    [Fact]
    public async Task Uninstall_RemovesUnitAndProgram_AndKeepsData()
    {
        using var machine = new FakeMachine();
        await Run(machine, "install");
        var state = Directory.CreateDirectory(machine.Root + "/var/lib/weightswarm").FullName;
        File.WriteAllText(state + "/node.key", "key");
        var result = await Run(machine, "uninstall");
        Assert.Equal(0, result.Code);
        Assert.Contains("systemctl disable --now weightswarm.service", machine.Runs);
        Assert.False(File.Exists(machine.Root + UnitPath));
        Assert.False(Directory.Exists(machine.Root + "/usr/local/lib/weightswarm"));
        Assert.False(Path.Exists(machine.Root + "/usr/local/bin/weightswarm"));
        Assert.Equal("key", File.ReadAllText(state + "/node.key"));
        Assert.Contains("kept /var/lib/weightswarm", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Uninstall_WhenNotInstalled_DoesNothing()
    {
        using var machine = new FakeMachine();
        Assert.Equal(0, (await Run(machine, "uninstall")).Code);
        Assert.All(machine.Runs, line => Assert.StartsWith("systemctl is-", line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Status_PrintsTheSystemdState()
    {
        using var machine = new FakeMachine
        {
            Results = { ["systemctl is-active"] = new(3, "inactive"), ["systemctl is-enabled"] = new(1, "disabled") },
        };
        var result = await Run(machine, "status", "--json");
        Assert.Equal("""
            {
              "schema": "weightswarm.service/1",
              "installed": false,
              "unit_path": "/etc/systemd/system/weightswarm.service",
              "user": "weightswarm",
              "state_folder": "/var/lib/weightswarm",
              "active": "inactive",
              "enabled": "disabled"
            }

            """, result.Out);
    }

    [Fact]
    public async Task StateOption_IsAUsageError()
    {
        using var machine = new FakeMachine();
        Assert.Equal(2, (await Run(machine, "install", "--state", "/elsewhere")).Code);
    }

    private static Task<CliResult> Run(FakeMachine machine, params string[] args) =>
        new CliRun { Machine = machine.Machine }.RunAsync(["service", .. args]);
}
