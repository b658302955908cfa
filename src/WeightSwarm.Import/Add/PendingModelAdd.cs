using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add;

/// <summary>A running <c>add</c> whose folder has been scanned, and the network in which it started.</summary>
public sealed record PendingModelAdd(
    AddModelRequest Request, AddModelPlan Plan, ReplicationPolicy Policy, NetworkId? StartedIn)
{
    /// <summary>How much of their commit the files are, according to their download or else their folder.</summary>
    internal ModelFileSetCompleteness Completeness => Plan.Substitute is not null ? ModelFileSetCompleteness.Unknown
        : Request.Extent != ModelFileSetCompleteness.Unknown ? Request.Extent : Plan.Extent;

    internal AddOptions Options => Request.Options;

    /// <summary>Whether broken files are only noted. Those that match a hub's hashes were published that way.</summary>
    internal bool AcceptsBrokenFiles => Options.Force || Request.IsFoundByName
        || Request.HubModel?.Files.All(file => file.Sha256.Length + file.GitId.Length > 0) == true;

    internal FolderScanResult Scan => Plan.Scan;

    /// <summary>The name of an unnamed folder is guessed by size; hashing confirms or refutes the guess.</summary>
    internal ModelName Name => Plan.Name ?? ModelName.Parse(Plan.Match!.Model, out _) ?? throw Plan.CreateNoNameError();

    internal string TorrentName => Name.GetTorrentName(Plan.Revision);

    internal IReadOnlyList<string> DescribeIgnoredOptions(CatalogueEntry existing)
    {
        // Such an origin marks the commit as public, so it is not ignored.
        var origin = PublicOrigin.Parse(Request.Origin)?.Matches(existing.FirstCommit) == true ? "" : Request.Origin;
        return IgnoredOptionMessages.Format(
            existing.FirstCommit, Policy.Copies, Options.Copies, origin, Options.ParseLicence());
    }
}

/// <summary>Reports the phase of an <c>add</c>, with the bytes hashed so far, or null when a phase starts.</summary>
public sealed class AddModelProgress(Action<AddPhase, FileHashProgress?> report) : IProgress<FileHashProgress>
{
    private AddPhase _phase;

    internal void Start(AddPhase phase) => report(_phase = phase, null);

    /// <inheritdoc/>
    public void Report(FileHashProgress value) => report(_phase, value);
}
