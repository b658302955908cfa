using WeightSwarm.IntegrationTests.Cli.Remedies;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Export;

/// <summary><c>export</c> by a user who may control the daemon, but lacks access to files.</summary>
public sealed class ExportPermissionTests
{
    [NamespaceFact]
    public async Task WithoutTheDaemonsGroup_SaysHowToGetAccess()
    {
        await using var rig = await RemedyRig.StartWithDiskAsync();
        var (user, target) = (rig.Machine.UserWrapper, rig.Swarm.At("target"));
        await rig.Machine.MustAsync("chown", "nobody", rig.Disk);
        await rig.Machine.MustAsync("chmod", "750", rig.Disk);
        // The daemon keeps its access through the group, as the system service's users do after a new login.
        (await ExportAsync([.. user, "--regid=65534", "--clear-groups"])).Failed(1, "io", "you may not read", "sudo");
        (await ExportAsync(user)).Succeeded();

        Task<RunResult> ExportAsync(string[] wrapper) => RunResult.RunAsync(wrapper[0],
        [
            .. wrapper[1..], "weightswarm", "--state", rig.State, "--json", "export", RemedyRig.Model, target,
            "--to", "hf-cache", "--copy",
        ]);
    }
}
