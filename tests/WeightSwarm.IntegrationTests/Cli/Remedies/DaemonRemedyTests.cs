using Microsoft.AspNetCore.Http;
using WeightSwarm.IntegrationTests.Node.Notifications;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for problems with the daemon, its state folder and its configuration.</summary>
public sealed class DaemonRemedyTests
{
    [RemedyFact("key-readable")]
    public async Task KeyReadable_Chmod()
    {
        await using var rig = await RemedyRig.StartAsync();
        await rig.Machine.MustAsync("chmod", "644", Path.Combine(rig.State, "node.key"));
        var problem = await rig.WaitForAsync("key-readable");

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("secrets-readable")]
    public async Task SecretsReadable_InConfigurationOrDatabase_Chmod()
    {
        await using var rig = await RemedyRig.StartAsync();
        var file = await ConfigureAsync(rig, "[hub]\nproxy = 'http://user:password@127.0.0.1:9'\n");
        foreach (var secret in new[] { file, Path.Combine(rig.State, "weightswarm.db") })
        {
            await rig.Machine.MustAsync("chmod", "o+rX", Path.GetDirectoryName(secret)!, secret);
            var problem = await rig.WaitForAsync("secrets-readable");

            await rig.RunAsync(problem.Command);

            await rig.AssertResolvedAsync(problem);
        }
    }

    [RemedyFact("wrong-owner")]
    public async Task WrongOwner_InStateFolder_Chown()
    {
        await using var rig = await RemedyRig.StartAsync();
        await rig.Node.StopAsync();
        await rig.Machine.MustAsync("chown", "nobody", Path.Combine(rig.State, "weightswarm.db"));
        var problem = await rig.WaitForAsync("wrong-owner");

        await rig.RunAsync(problem.Command);

        await rig.Node.RestartAsync();
        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("database-rescued")]
    [Trait("takes", "long")]
    public async Task DatabaseRescued_ReviewAndDeleteDamagedFile()
    {
        await using var rig = await RemedyRig.StartAsync();
        var database = Path.Combine(rig.State, "weightswarm.db");
        await rig.RestartAsync(() => rig.Machine.MustAsync("truncate", "--size=-20K", database));
        var problem = await rig.WaitForAsync("database-rescued");

        foreach (var step in new[] { " network", " donate", " limits", "sudo rm " })
            await rig.RunAsync(problem.FindCommand(step));

        // Check immediately, because the daemon would later delete the file by itself.
        Assert.DoesNotContain(problem.Name, await rig.Swarm.GetProblemsAsync(0));
        await rig.AssertResolvedAsync(problem);
    }

    [RemedyFact("daemon-down")]
    [Trait("takes", "long")]
    public async Task DaemonDown_Start()
    {
        await using var rig = await RemedyRig.StartAsync(isOffline: true);
        await rig.Node.KillAsync();
        var problem = await rig.WaitForAsync("daemon-down");

        await AssertStartResolvesAsync(rig, problem);
    }

    [RemedyFact("daemon-silent")]
    [Trait("takes", "long")]
    public async Task DaemonSilent_KillAndStart()
    {
        await using var rig = await RemedyRig.StartAsync(isOffline: true);
        await rig.Node.SignalAsync("STOP");
        var problem = await rig.WaitForAsync("daemon-silent");

        await rig.Node.KillAsync();

        await AssertStartResolvesAsync(rig, problem);
    }

    [RemedyFact("not-permitted")]
    public async Task NotPermitted_Sudo()
    {
        await using var rig = await RemedyRig.StartAsync();
        await rig.Machine.MustAsync("chmod", "0", StateFolder.GetControlSocketPath(rig.State));
        var asUser = rig.Machine.UserWrapper;
        var doctor = await RunResult.RunAsync(
            asUser[0], [.. asUser[1..], "weightswarm", "--state", rig.State, "--json", "doctor"]);
        var problem = Assert.Single(ReportedProblem.ReadAll(doctor.Json), found => found.Name == "not-permitted");

        var output = (await rig.Machine.RunAsync(problem.Command)).Output;

        // Only the daemon knows that it is alone in its network.
        Assert.Contains("no-spare-node", output, StringComparison.Ordinal);
        Assert.DoesNotContain(problem.Name, output, StringComparison.Ordinal);
        await rig.Node.AssertRestoresAsync(RemedyRig.Model, rig.Original);
    }

    [RemedyTheory("not-told"), EachSurface]
    [Trait("takes", "long")]
    public async Task NotTold_NotifyTest(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync();
        await using var chat = await WebhookSink.StartAsync();
        chat.Status = StatusCodes.Status503ServiceUnavailable;
        await rig.Node.AskAsync("notify", "add", chat.Address);
        // A missing disk gives the node something to report.
        await rig.Swarm.DonateAsync(0, "50MB");
        Directory.Move(rig.Swarm.GetDonation(0), rig.Swarm.At("unplugged"));
        var problem = await rig.WaitForAsync("not-told");
        var retry = await rig.PrepareRetryAsync(surface, problem, RemedyActionKind.TestNotifications);

        chat.Status = StatusCodes.Status200OK;
        await retry();

        Assert.NotEmpty(chat.Received);
        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("configuration-refused"), EachSurface]
    public async Task ConfigurationRefused_CheckAndReload(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync();
        var file = await ConfigureAsync(rig, "");
        await File.WriteAllTextAsync(file, "[limits]\nupload = 7 MB/s\n");
        Assert.Equal(2, (await rig.Node.RunAsync("config", "reload")).ExitCode);
        var problem = await rig.WaitForAsync("configuration-refused");

        var check = await rig.Machine.RunAsync(problem.Command);
        Assert.Contains($"{file}:2", check.Output + check.Error, StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, "[limits]\nupload = \"7 MB/s\"\n");
        await rig.ApplyAsync(surface, problem, RemedyActionKind.ReloadSettings, problem.FindCommand("reload"));

        await rig.AssertResolvedAsync(problem);
    }

    [RemedyTheory("donation-not-made"), EachSurface]
    [Trait("takes", "long")]
    public async Task DonationNotMade_Reload(Surface surface)
    {
        await using var rig = await RemedyRig.StartAsync();
        var folder = rig.Swarm.At("late disk");
        await ConfigureAsync(rig, $"[[donations]]\nsize = \"30MB\"\npath = \"{folder}\"\n");
        var problem = await rig.WaitForAsync("donation-not-made");

        Directory.CreateDirectory(folder);
        await rig.ApplyAsync(surface, problem, RemedyActionKind.ReloadSettings);

        await rig.AssertResolvedAsync(problem);
        Assert.Single((await rig.Node.AskAsync("donations")).GetProperty("donations").EnumerateArray());
    }

    /// <summary>Restarts the node with a configuration file, and returns the file's path.</summary>
    private static async Task<string> ConfigureAsync(RemedyRig rig, string text)
    {
        var file = rig.Swarm.At("weightswarm.toml");
        await rig.RestartAsync(() => File.WriteAllTextAsync(file, text), rig.Start with { Config = file });
        return file;
    }

    /// <summary>Runs a command that starts a daemon with default options. The machine must be offline.</summary>
    private static async Task AssertStartResolvesAsync(RemedyRig rig, ReportedProblem problem)
    {
        using var daemon = rig.Machine.Start(problem.Command);
        try
        {
            await rig.Swarm.UntilAsync(
                async () => (await rig.Node.RunAsync("status")).ExitCode == 0, $"`{problem.Command}` to take effect");
            await rig.AssertResolvedAsync(problem);
        }
        finally
        {
            daemon.Kill(entireProcessTree: true);
            await daemon.WaitForExitAsync();
        }
    }
}
