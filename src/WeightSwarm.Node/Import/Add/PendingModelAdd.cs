using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add;

/// <summary>The state of a running <c>add</c>, once the folder is scanned and the model's name is known.</summary>
internal sealed record PendingModelAdd(
    AddModelRequest Request, AddModelPlan Plan, ModelName Name, CandidateCatalogueEntries Candidates, Charter Charter,
    NetworkId? StartedIn, string Origin, IProgress<FileHashProgress> Progress, Action<string> Phase)
{
    public FolderScanResult Scan => Plan.Scan;

    public string TorrentName => Name.GetTorrentName(Request.Revision);
}
