using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports a state folder or donated folders that would be deleted with the container.</summary>
internal sealed class ContainerVolumeDiagnostics(StateFolder state, DonationLedger ledger) : IDiagnosticSource
{
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        ContainerEnvironment.IsCurrent ? [.. CheckState(), .. CheckDonations()] : [];

    private IEnumerable<Diagnostic> CheckState()
    {
        if (ContainerEnvironment.ExplainNotPersistent(Posix.RealPath(state.FolderPath)) is { } reason)
            yield return new Diagnostic(
                DiagnosticKinds.NotOnVolume, state.FolderPath,
                $"The state folder {reason}. It holds this node's key, and the key of any network that it founded",
                "Stop the container, copy the folder to the host with docker cp or podman cp, and " +
                ContainerEnvironment.SuggestVolume(state.FolderPath));
    }

    private IEnumerable<Diagnostic> CheckDonations()
    {
        // A donation whose volume was left out has nothing to lose here, and is reported as unavailable.
        foreach (var status in ledger.GetRecentStatus().Where(status => status.State != DonationState.Away))
            if (status.Donation.Path is var path && ContainerEnvironment.ExplainNotPersistent(path) is { } reason)
                yield return new Diagnostic(
                    DiagnosticKinds.NotOnVolume, path, $"The donated folder {reason}", SuggestMove(path));
    }

    private static RemedyList SuggestMove(string path)
    {
        var action = new RemedyAction(
            RemedyActionKind.StopDonating, $"donate 0 {ShellQuoting.Quote(path)}", "Stop donating this folder")
        {
            Subjects = [path],
        };
        return action.Suggest(
            command => $"Move its copies to another donated folder or to other nodes with {command}. Keep this " +
                "container until `weightswarm donate` no longer lists the folder",
            "Its copies move to another donated folder or to other nodes. Keep this container until they have");
    }
}
