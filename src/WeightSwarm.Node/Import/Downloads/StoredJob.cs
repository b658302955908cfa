using System.Text.Json.Serialization;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>What of a job outlives the daemon. The token is never part of it.</summary>
/// <param name="Number">By which people name it; from 1.</param>
/// <param name="Model">ORG/MODEL.</param>
/// <param name="Revision">Under which it is catalogued; of a torrent it may be empty: by the content.</param>
/// <param name="Hub">The address of the hub; of a torrent its magnet link, with one hash alone.</param>
/// <param name="Licence">SPDX.</param>
/// <param name="Copies">0: the network's.</param>
/// <param name="Force">Preserve structurally broken weight files, too.</param>
/// <param name="Donation">Which it is fetched into.</param>
/// <param name="Bytes">Of all its files.</param>
/// <param name="StartedMs">Unix milliseconds.</param>
internal sealed record StoredJob(
    int Number, string Model, string Revision, string Hub, string Licence, int Copies, bool Force, Guid Donation,
    long Bytes, long StartedMs)
{
    /// <summary>When it ended, Unix milliseconds; 0 while it goes on.</summary>
    public long EndedMs { get; init; }

    /// <summary>Why it failed, and the exit code and word that go with it; empty where it did not.</summary>
    public string Problem { get; init; } = "";

    /// <summary>A stable word for scripts.</summary>
    public string Code { get; init; } = "";

    /// <summary>The exit code; 0 where it did not fail.</summary>
    public int Exit { get; init; }

    /// <summary>Fetched by BitTorrent, and not from a hub.</summary>
    [JsonIgnore]
    public bool IsTorrent => MagnetLink.IsOne(Hub);

    // What is fetched: of a torrent its hash, which is the last part of the link.
    private string Key => IsTorrent ? Hub[(Hub.LastIndexOf(':') + 1)..] : Revision;

    /// <summary>The model's name.</summary>
    /// <exception cref="ControlException">What is kept is none.</exception>
    public ModelName Name() => ModelName.Parse(Model, out var fault)
        ?? throw new ControlException(ControlExit.Failure, "bad-job", fault);

    /// <summary>Where it is fetched to.</summary>
    /// <param name="donation">The donation's folder.</param>
    public DownloadFolder FolderIn(string donation) => DownloadFolder.In(donation, Name(), Key);

    /// <summary>Whether both fetch the same.</summary>
    public bool IsSame(StoredJob other) => Model == other.Model && IsTorrent == other.IsTorrent && Key == other.Key;
}
