using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Erasure;

/// <summary>
/// A model with an empty folder in each of two donations. The replica loop does not run, so a test can set up any state
/// and call the loop's methods itself.
/// </summary>
internal sealed class TwoFolderRig : IAsyncDisposable
{
    public TwoFolderRig()
    {
        First = AddFolder(Node.Donation);
        Second = AddFolder(Node.Get<DonationLedger>().Donate(10_000_000, Node.At("second")).Donation!);
    }

    public ReplicaRig Node { get; } = new();

    public ReplicaFolder First { get; }

    public ReplicaFolder Second { get; }

    /// <summary>Creates a replica whose slices are all assigned to one of its two folders.</summary>
    public LocalReplica CreateReplica(ReplicaFolder folder, SliceState first, SliceState second) =>
        new(Node.Content, [First, Second], [new LocalSlice(0, folder, first), new LocalSlice(1, folder, second)]);

    public string GetRoot(ReplicaFolder folder) => Path.Combine(folder.SaveFolder, Node.Content.Metainfo.Name);

    public void Write(ReplicaFolder folder) => ScrubbedModel.Write(GetRoot(folder));

    /// <summary>Makes the first folder show the files of the second.</summary>
    public void LinkFolders()
    {
        if (Directory.Exists(GetRoot(First))) Directory.Delete(GetRoot(First), recursive: true);
        Directory.CreateSymbolicLink(GetRoot(First), GetRoot(Second));
    }

    public void Unplug(ReplicaFolder folder) =>
        Directory.Move(folder == First ? Node.Donation.Path : Node.At("second"), Node.At("drawer"));

    /// <summary>Records a slice of the first folder as trash.</summary>
    public void Trash(int slice, bool isUnproven = false)
    {
        Node.Store.Models.MarkSliceVerified(First.Key, slice);
        Assert.True(Node.Store.Trash.Put(First.Key, slice, ReleaseReason.Drain, copiesLeft: 0, isUnproven));
    }

    /// <summary>Takes the model out of the catalogue, so that its proved trash may be erased at once.</summary>
    public void Unlist() => Node.Listing = new ModelListing(ListingState.Local, Entry: null, IsPrivate: true);

    public ValueTask DisposeAsync() => Node.DisposeAsync();

    private ReplicaFolder AddFolder(Donation donation)
    {
        var key = Node.Key with { Folder = DonationStructure.GetModelFolder(donation.Path, Node.Key.Model) };
        Directory.CreateDirectory(key.Folder);
        Node.Store.Models.Add(key, donation.Id, []);
        return new ReplicaFolder(key, donation.Id, key.Folder, ModelDiskLayout.CreateWhole(Node.Content.Metainfo))
        {
            Disk = donation.Disk,
            Volume = Node.Get<DonationLedger>().GetStatus(donation.Id)!.Volume,
            IsWritable = true,
        };
    }
}
