using System.Collections.Immutable;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>One loaded model: the state of its slices, and which of its pieces are here.</summary>
internal sealed class ModelCustody(ModelContent content, LocalModelKey key, Guid? donation, SliceStates slices)
{
    // By slice, the number of its last repair.
    private readonly Dictionary<int, int> _repairOf = [];
    private volatile int _repairs;

    /// <summary>Replaced when the entry changes; the slice size never changes.</summary>
    public ModelContent Content { get; set; } = content;
    public Entry Entry => Content.Entry;
    public LocalModelKey LocalKey => key;

    /// <summary>The donation that the files lie in; null for the owner's own files.</summary>
    public Guid? Donation => donation;
    public bool InPlace => donation is null;

    /// <summary>The folder in which the torrent's own folder lies.</summary>
    public required string SaveFolder { get; init; }

    /// <summary>The files that its pieces lie in.</summary>
    public required DiskFiles DiskFiles { get; init; }

    /// <summary>The owner's files as they were hashed; empty for a donation.</summary>
    public ImmutableArray<FileInPlace> Files { get; set; } = [];

    /// <summary>
    /// Nothing is vouched for: the engine reads and hashes what lies in the folder, and what it finds is secured.
    /// </summary>
    public bool ChecksFirst { get; init; }

    /// <summary>A file error stopped the torrent in the engine; it has to be opened anew before it fetches
    /// again.</summary>
    public bool Stopped { get; set; }

    /// <summary>The model's status in the current network.</summary>
    public ListingState Listing { get; set; }

    /// <summary>
    /// Whether the model is in the engine and reported to the core. Set once, on loading: a change reloads the model.
    /// </summary>
    public bool IsShared { get; set; }

    /// <summary>Slices that the owner wants back but that no node will copy, because the model is unlisted.</summary>
    public BlockedRelease? BlockedRelease { get; set; }

    /// <summary>Incomplete slices whose pieces were once part of a copy. They are not deleted to make room.</summary>
    public SliceSet Partial { get; set; } = SliceSet.Empty;

    /// <summary>Other folders of the model, and the free bytes that an import from each waits for.</summary>
    public Dictionary<ImportSource, long> Imports { get; } = [];

    /// <summary>Whether the folder has <see cref="FolderMark.Scan"/>.</summary>
    public bool NeedsScan { get; set; }

    /// <summary>The engine's name for the torrent; empty unless the model is shared.</summary>
    public string Key { get; set; } = "";

    /// <summary>Which of this daemon's additions to the engine it is; events of earlier ones are too late.</summary>
    public long Addition { get; set; }

    /// <summary>The network is private: strangers must not find the torrents.</summary>
    public bool IsPrivate { get; set; }

    /// <summary>The engine's name for the version 1 twin; empty while there is none.</summary>
    public string TwinKey { get; set; } = "";

    /// <summary>The slices that the twin serves.</summary>
    public SliceSet TwinHeld { get; set; } = SliceSet.Empty;

    /// <summary>The model's origin in the engine; null until it is looked at.</summary>
    public OriginLink? Origin { get; set; }

    /// <summary>The disk refused to delete; it is not asked again before this time (monotonic, ms).</summary>
    public long EraseNotBeforeMs { get; set; } = long.MinValue;

    /// <summary>Which pieces are here.</summary>
    public LocalPieces Pieces { get; } = new(content.Entry, slices.In(SliceState.Held));

    /// <summary>When peers that sent a wrong piece are asked again.</summary>
    public BanWatch Bans { get; } = new();

    /// <summary>Room promised to slices that are being read, fetched or secured.</summary>
    public SortedDictionary<int, SpaceReservation> Reserved { get; } = [];

    /// <summary>Slices of which something is here that their donation counts already: what a fetch left that has
    /// ended, or the file of another model.</summary>
    public HashSet<int> Begun { get; } = [];

    /// <summary>Slices that the plan wanted no further before they were whole. What is here of them gives way to
    /// others.</summary>
    public HashSet<int> Dropped { get; } = [];

    /// <summary>Missing slices whose bytes stayed in a file for another model, which has given it up since.</summary>
    public HashSet<int> LeftByOthers { get; } = [];

    /// <summary>Slices that are in doubt for what another model found in a file that both have.</summary>
    public HashSet<int> DoubtedByOthers { get; } = [];

    /// <summary>Its files were compared with those of other models since its last slice came.</summary>
    public bool IsMerged { get; set; }

    /// <summary>Bytes of dropped slices that are here; whole pieces alone.</summary>
    public long DroppedBytes => Dropped.Sum(slice => Entry.SliceBytes(slice) * Pieces.Percent(slice) / 100);

    public SliceSet Held => slices.In(SliceState.Held);
    public SliceSet Trash => slices.In(SliceState.Trash);
    public SliceSet Doubted => slices.In(SliceState.Doubted);
    public SliceSet Reading => slices.In(SliceState.Reading);
    public SliceSet Fetching => slices.In(SliceState.Fetching);
    public SliceSet Securing => slices.In(SliceState.Securing);

    /// <summary>Slices of which something is here, or on its way.</summary>
    public SliceSet NotMissing =>
        SliceSet.Of(Enumerable.Range(0, Entry.Slices).Where(slice => slices[slice] != SliceState.Missing));

    /// <summary>Slices that are wanted and whose pieces are not all here.</summary>
    public IReadOnlyList<int> Wanted => [.. Reading.Slices.Concat(Fetching.Slices).Order()];

    /// <summary>
    /// A node serves a model from one place. Whether this one, in a donation, gives way to an owner's folder that has
    /// come back with these slices: it does when they are all that it has, and more.
    /// </summary>
    public bool GivesWayTo(SliceSet others) =>
        !InPlace && Trash.IsEmpty && others.Count > Held.Count && Held.Slices.All(others.Contains);

    /// <summary>Something is being read, fetched or secured.</summary>
    public bool IsBusy => !(Reading.IsEmpty && Fetching.IsEmpty && Securing.IsEmpty);

    /// <summary>
    /// Slices that were held, and of which the bad pieces are being fetched or secured: that goes on whatever the plan
    /// wants, because almost all of them is here.
    /// </summary>
    public SliceSet Mending { get; private set; } = SliceSet.Empty;

    /// <summary>Slices of which there may be pieces that nobody knows of: they are read before they are
    /// fetched.</summary>
    public SliceSet Unread { get; set; } = SliceSet.Empty;

    /// <summary>The folder may hold whole slices that the store does not know: they are being looked for.</summary>
    public bool SeeksStrays { get; set; }

    /// <summary>The slices that a thread is reading now; null while none reads.</summary>
    public SliceSet? BeingRead { get; set; }

    /// <summary>The state of a slice; may be asked from any thread.</summary>
    public SliceState this[int slice] => slices[slice];

    /// <summary>A slice goes to another state.</summary>
    /// <exception cref="InvalidOperationException">It cannot go there from where it is.</exception>
    public void Move(int slice, SliceState to)
    {
        var from = slices[slice];
        slices.Move(slice, to);
        if (to != SliceState.Missing) Dropped.Remove(slice);
        LeftByOthers.Remove(slice);
        if (to is SliceState.Held or SliceState.Missing) DoubtedByOthers.Remove(slice);
        if (to == SliceState.Held) IsMerged = false;
        if (to == SliceState.Held && Mending.Contains(slice)) _repairOf[slice] = ++_repairs;
        if (from == SliceState.Reading) BeingRead = BeingRead?.Without(slice);
        // What was not read to its end, or was not flushed, may be there or not.
        if (to == SliceState.Reading) Unread = Unread.Without(slice);
        else if (to == SliceState.Missing && from is SliceState.Reading or SliceState.Securing)
            Unread = Unread.With(slice);
        if (to is not (SliceState.Fetching or SliceState.Securing)) Mending = Mending.Without(slice);
    }

    /// <summary>The bad pieces of a slice that was held are fetched.</summary>
    public void Mend(int slice)
    {
        Move(slice, SliceState.Fetching);
        Mending = Mending.With(slice);
    }

    /// <summary>What was being mended is fetched like everything else: as long as the plan wants it.</summary>
    public void StopMending() => Mending = SliceSet.Empty;

    /// <summary>The model as it lies on the disk now.</summary>
    public HeldModel OnDisk() => new(
        key, Content, donation, DiskFiles,
        InPlace ? key.Folder : Path.Combine(SaveFolder, Content.Metainfo.Name), Held, Doubted, Mending)
    {
        Repairs = _repairs,
    };

    /// <summary>Whether the slice was mended after the reading began: what that found bad is right by now.</summary>
    public bool WasMendedSince(SliceFinding finding) => _repairOf.GetValueOrDefault(finding.Slice) > finding.Repairs;

    /// <summary>One byte per piece for the engine: fetch what is wanted, serve what is held, ask for nothing
    /// else. Mending waits until no slice is in doubt.</summary>
    public byte[] Priorities() =>
    [
        .. LocalPieces.Of(Entry, Held.Slices.Concat(Fetching.Slices.Where(IsAskedFor)).Concat(Securing.Slices))
            .Select(wanted => wanted ? (byte)1 : (byte)0),
    ];

    /// <summary>The pieces that this node vouches for: those of its verified slices, and of the trash.</summary>
    public bool[] VerifiedPieces() => ChecksFirst ? [] : LocalPieces.Of(Entry, Held.Slices.Concat(Trash.Slices));

    /// <summary>Every piece that was verified and lies in the files now, of whole slices or not.</summary>
    public bool[] PiecesHere() => Pieces.With(Trash);

    // The engine takes the model anew for each doubted slice that was read, and drops the pieces that are on their way.
    private bool IsAskedFor(int slice) => Doubted.IsEmpty || !Mending.Contains(slice);
}
