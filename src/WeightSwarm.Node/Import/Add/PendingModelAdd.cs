using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add;

/// <summary>A running <c>add</c> whose folder has been scanned, and the network in which it started.</summary>
internal sealed record PendingModelAdd(
    AddModelRequest Request, AddModelPlan Plan, ReplicationPolicy Policy, NetworkId? StartedIn)
{
    public AddOptions Options => Request.Options;

    public FolderScanResult Scan => Plan.Scan;

    /// <summary>The name of an unnamed folder is guessed by size; hashing confirms or refutes the guess.</summary>
    public ModelName Name => Plan.Name ?? ModelName.Parse(Plan.Match!.Model, out _) ?? throw Plan.CreateNoNameError();

    public string TorrentName => Name.GetTorrentName(Plan.Revision);

    public IReadOnlyList<string> DescribeIgnoredOptions(CatalogueEntry existing) =>
        IgnoredOptionMessages.Format(existing, Policy.Copies, Options.Copies, Request.Origin, Options.ParseLicence());
}

/// <summary>Reports the phase of an <c>add</c>, with the bytes hashed so far, or null when a phase starts.</summary>
internal sealed class AddModelProgress(Action<AddPhase, FileHashProgress?> report) : IProgress<FileHashProgress>
{
    private AddPhase _phase;

    public void Start(AddPhase phase) => report(_phase = phase, null);

    public void Report(FileHashProgress value) => report(_phase, value);
}
