using System.Collections.Concurrent;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>The followed models that other nodes cannot take over, and the view that showed it.</summary>
public sealed record HandoverObstacle(SwarmView View, Instant Now, IReadOnlyList<ModelBlockingDrain> Models);

/// <summary>
/// The state that downloads share with the replica loop: the space that they wait for, and the followed models that may
/// be handed over to free it. Thread-safe.
/// </summary>
public sealed class IntakeSpace
{
    // One empty file per followed model, so that the list survives the loss of the database.
    private readonly string _folder;
    private ImmutableHashSet<string> _followed;

    internal IntakeSpace(string stateFolder)
    {
        _folder = Path.Combine(stateFolder, "jobs", "followed");
        _followed = DiskFiles.FolderExists(_folder)
            ? [.. DiskFiles.ListFiles(_folder).Select(f => Path.GetFileName(f))] : [];
    }

    /// <summary>Whether this node has a <c>follow</c> rule. Otherwise it keeps no headroom.</summary>
    public bool IsFollowing { get; set; }

    /// <summary>Whether a rule may find new publications, unlike a single round of <c>add</c>.</summary>
    public bool ExpectsPublications { get; set; }

    /// <summary>For each waiting job's number, the bytes that it needs in each donated folder.</summary>
    public ConcurrentDictionary<int, IReadOnlyDictionary<Guid, long>> Requests { get; } = new();

    /// <summary>Until when models are handed over to free the headroom, in monotonic milliseconds.</summary>
    public long HandOverUntilMs { get; set; } = long.MinValue;

    /// <summary>Whether other nodes are taking over some models.</summary>
    public bool IsHandingOver { get; set; }

    /// <summary>Why a handover cannot free the requested space; null if it can.</summary>
    public HandoverObstacle? Obstacle { get; set; }

    /// <summary>Returns the bytes to free ahead of need, because a handover takes over half an hour.</summary>
    public long GetHeadroomBytes(Donation donation) => IsFollowing ? GetShare(donation.QuotaBytes) : 0;

    /// <summary>Returns the bytes of a donated folder that downloads of older models must leave free.</summary>
    public long GetPublicationBytes(Donation donation) => ExpectsPublications ? GetHeadroomBytes(donation) : 0;

    /// <summary>Returns the part of a donation or a budget that is kept for new publications: a quarter.</summary>
    public static long GetShare(long bytes) => bytes / 4;

    internal long GetRequestedBytes(Guid donation) =>
        Requests.Sum(request => request.Value.GetValueOrDefault(donation));

    /// <summary>Returns the free bytes that ordinary repairs must leave in a donated folder.</summary>
    internal long GetKeptBytes(Donation donation) =>
        GetHeadroomBytes(donation) + (Obstacle is null || IsHandingOver ? GetRequestedBytes(donation.Id) : 0);

    /// <summary>Whether a <c>follow</c> rule, and not a user, added the model on this node.</summary>
    public bool IsFollowed(Hash256 model) => _followed.Contains(model.ToString());

    /// <exception cref="IOException">The state folder cannot be written.</exception>
    public void SetFollowed(Hash256 model, bool isFollowed)
    {
        if (IsFollowed(model) == isFollowed) return;
        var name = model.ToString();
        DiskFiles.CreateFolder(_folder);
        if (isFollowed) ScratchFiles.Touch(Path.Combine(_folder, name));
        else ScratchFiles.Delete(Path.Combine(_folder, name));
        DiskFiles.FlushFolder(_folder);
        ImmutableInterlocked.Update(ref _followed, all => isFollowed ? all.Add(name) : all.Remove(name));
    }
}
