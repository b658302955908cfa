using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Node.Storage.Donations;

namespace WeightSwarm.Tests.Node.Lifecycle.Recovery;

/// <summary>A state folder and a donated folder that hold the model of <see cref="TestDisks"/>.</summary>
internal sealed class RecoveryRig : IDisposable
{
    public const long Quota = 10_000_000;

    private readonly TempFolder _state = new(), _disk = new();

    public RecoveryRig()
    {
        Volumes.Add(_disk.Root, device: 1, total: 100 * Quota, free: 50 * Quota);
        Store = RecoveryFolderFallback.AttachTo(StoreFiles.Open(_state), NullLogger.Instance);
        Ledger = new(Store.Donations, NodeId.FromPublicKey("self"u8), _state.Root, Volumes, StoreFiles.Time);
        Folder = TestDisks.Write(_disk.At("weightswarm"), .., metadata: false);
        Donation = Ledger.TakeOver(Quota, ExistingDonation.Inspect(_disk.Root, default)).Donation!;
        Store.Content.Put(TestDisks.Torrent);
        Store.Content.Put(TestDisks.Content.Manifest.ToBytes().Span);
        Store.Entries.Save(TestDisks.Content.Entry with { ProofHash = Store.Content.Put("proof"u8) });
        Store.Models.Add(new LocalModelKey(Entry.ModelId, Folder), Donation.Id, []);
    }

    public FakeVolumes Volumes { get; } = new();
    public NodeStore Store { get; }
    public DonationLedger Ledger { get; }
    public Donation Donation { get; }
    public string Folder { get; }
    public CatalogueEntry Entry => Store.Entries.Get(TestDisks.Content.Entry.ModelId)!;
    public DonationStatus Status => Ledger.GetStatus(Donation.Id)!;

    /// <summary>
    /// Stores a commit that adds one file, which may be that of another commit, and attaches it to the local entry.
    /// </summary>
    public CommitAttachment AddCommit(int number, int bytes = 100, bool isHistory = false, int? fileOf = null)
    {
        var added = Store.Content.Put(Encoding.ASCII.GetBytes($"{fileOf ?? number}".PadRight(bytes)));
        var path = fileOf is null ? "template" : "tokenizer";
        var manifest = Manifest.FromFiles([.. TestDisks.Content.Manifest.Files, new(path, bytes, added, added)]);
        var hash = Store.Content.Put(manifest.ToBytes().Span);
        var commit =
            new CommitAttachment(Entry.Model, $"{number:x40}", hash, manifest.Bytes, manifest.Files.Length, number)
            {
                ProofHash = Store.Content.Put(Encoding.ASCII.GetBytes($"proof {number}")),
                IsHistory = isHistory,
            };
        Store.Entries.Attach(Entry.ModelId, [commit]);
        return commit;
    }

    public MetadataWriteResult Write(SignedCatalogueEntry? signed = null) => new RecoveryMetadataWriter(Store, Ledger)
        .Write(TestDisks.Content with { Entry = Entry }, Donation.Id, Folder, signed);

    public List<RequiredFile> ListFiles() => [.. RequiredFile.List(Entry, file => Store.Content.Read(file.Hash).Bytes)];

    /// <summary>Returns the hash of the file that a commit adds.</summary>
    public Hash256 GetFile(CommitAttachment commit) => Store.Content.Attachments.List(Entry, commit).Last().Hash;

    public bool IsOnDisk(Hash256 hash) => File.Exists(OnDisk(CommitAttachment.GetFileName(hash)));

    public string OnDisk(string name) => Path.Combine(Folder, "recovery", name);

    public string InState(Hash256 hash) => Store.Content.GetPath(hash);

    public static void Rot(string path)
    {
        var bytes = File.ReadAllBytes(path);
        bytes[3] ^= 1;
        File.WriteAllBytes(path, bytes);
    }

    public void Dispose()
    {
        Store.Dispose();
        _state.Dispose();
        _disk.Dispose();
    }
}
