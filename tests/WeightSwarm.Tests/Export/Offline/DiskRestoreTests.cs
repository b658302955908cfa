using System.Diagnostics;
using WeightSwarm.Control.Client;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Export.Offline;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Support;
using WeightSwarm.V1;
using static WeightSwarm.Tests.Node.Lifecycle.Recovery.TestDisks;

namespace WeightSwarm.Tests.Export.Offline;

public sealed class DiskRestoreTests : IDisposable
{
    private readonly TempFolder _temp = new();
    private readonly List<string> _warnings = [];

    private string Target => _temp.At("out");

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task Restore_CombinesSparseSplitOldAndDamagedDisks()
    {
        var damaged = Write(_temp.At("a", "weightswarm"), ..4);
        Damage(damaged, 3);
        Write(_temp.At("b"), 3..9, cut: 3, metadata: false);
        var old = Write(_temp.At("c"), 9.., metadata: false);
        Assert.Empty(await RestoreAsync(_temp.At("a"), _temp.At("b"), Path.Combine(old, TorrentName)));
        AssertRestored(Target);
        Assert.Equal([$"{damaged} has 1 damaged or unfinished piece"], _warnings);
    }

    [Fact]
    public async Task Restore_NamesMissingRanges_AndContinuesWithTheNextDisk()
    {
        MissingFileRange[] expected =
            [new(Weights, 3 * Piece, Piece, 2, 2), new(Weights, 5 * Piece, 6 * Piece + 7, 3, 6)];
        Assert.Equal(expected, await RestoreAsync(Write(_temp.At("a"), ..4)));
        Assert.StartsWith(".weightswarm-", Path.GetFileName(Assert.Single(Directory.GetFileSystemEntries(Target))));
        Directory.Move(Write(_temp.At("b"), 4.., cut: 2), _temp.At("renamed"));
        Assert.Empty(await RestoreAsync(_temp.At("renamed")));
        AssertRestored(Target);
    }

    [Theory]
    [InlineData(RecoveryMetadataFiles.Torrent, "no-metainfo")]
    [InlineData(RecoveryMetadataFiles.Entry, "no-such-model")]
    public async Task DamagedMetadata_IsTakenFromAnotherDisk(string name, string code)
    {
        var disk = Write(_temp.At("a"), ..);
        using (var file = SharedFile.OpenWrite(Path.Combine(disk, "recovery", name))) file.SetLength(1L << 40);
        Assert.Equal(code, (await Assert.ThrowsAsync<CommandException>(() => RestoreAsync(disk))).Code.ToName());
        Assert.Null(ListDisk(verify: false, disk).PresentBytes);
        Assert.Empty(await RestoreAsync(disk, Write(_temp.At("b"), ..1)));
        AssertRestored(Target);
    }

    [Fact]
    public async Task DamagedManifest_IsRebuiltFromTheChecksums()
    {
        var disk = Write(_temp.At("a"), ..);
        File.WriteAllText(Path.Combine(disk, "recovery", RecoveryMetadataFiles.Manifest), "rotten");
        Assert.Empty(await RestoreAsync(disk));
        AssertRestored(Target);
    }

    [Theory]
    [InlineData(false, RecoveryMetadataFiles.Entry, RecoveryMetadataFiles.Readme)]
    [InlineData(false, RecoveryMetadataFiles.Envelope)]
    [InlineData(true, RecoveryMetadataFiles.Entry)]
    [InlineData(true, RecoveryMetadataFiles.Envelope)]
    public void DamagedName_LosesToTheIntactCopy(bool isPrivate, params string[] damaged)
    {
        var (disk, entry) = (Write(_temp.At("a"), ..), Content.Entry);
        using var key = new EcdsaKey();
        var network = new NetworkId(Hash256.Compute(key.PublicKey));
        var record = RecordEnvelopeCodec.Write(
            key, network, WeightSwarm.Core.Protocol.Records.RecordKind.Entry, entry.ModelId.ToArray(),
            RecordBodyCodec.MapEntry(entry), 1, 1, 1000);
        foreach (var (name, bytes) in RecoveryMetadataFiles.Render(
            Content, ModelDiskLayout.Create(Content, false), null, null, new(record, network, isPrivate)))
        {
            if (damaged.Contains(name)) bytes[bytes.AsSpan().IndexOf("/model"u8) + 1] ^= 1;
            if (bytes.Length > 0) File.WriteAllBytes(Path.Combine(disk, "recovery", name), bytes);
        }

        Assert.Equal(entry.Model, Assert.Single(RecoverableModel.ReadEntries(disk)).Model);
        Assert.Equal(entry.Model, ListDisk(verify: false, disk).Entry!.Model);
    }

    [Fact]
    public async Task Restore_NeverOverwritesAFile()
    {
        Directory.CreateDirectory(Target);
        File.WriteAllText(Path.Combine(Target, "empty"), "mine");
        var error = await Assert.ThrowsAsync<CommandException>(() => RestoreAsync(Write(_temp.At("a"), ..)));
        Assert.Equal(("exists", "mine"), (error.Code.ToName(), File.ReadAllText(Path.Combine(Target, "empty"))));
    }

    [Fact]
    public void List_DetectsHoles_AndDetectsDamageOnlyWhenVerifying()
    {
        var disk = Write(_temp.At("a"), ..7);
        Damage(disk, 2);
        Assert.Equal(100 + 6 * Piece, ListDisk(verify: false, disk).PresentBytes);
        Assert.Equal(100 + 5 * Piece, ListDisk(verify: true, disk).PresentBytes);
    }

    [Fact]
    public async Task ShellStepsInTheReadme_CombineSparseAndSplitDisks()
    {
        Assert.Equal(1, await RunReadmeAsync(Write(_temp.At("a"), 3..9, cut: 3)));
        Assert.Equal(1, await RunReadmeAsync(Write(_temp.At("b"), 9..)));
        Assert.Equal(0, await RunReadmeAsync(Write(_temp.At("c"), ..3)));
        AssertRestored(Target);
    }

    private async Task<int> RunReadmeAsync(string disk)
    {
        var script = File.ReadLines(Path.Combine(disk, "recovery", RecoveryMetadataFiles.Readme))
            .SkipWhile(line => !line.Contains("while IFS")).TakeWhile(line => line.Length > 0);
        using var shell = Process.Start(new ProcessStartInfo("sh", ["-c", string.Join('\n', script)])
        {
            WorkingDirectory = Path.Combine(disk, "recovery"),
            Environment = { ["OUT"] = Target },
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        await shell.WaitForExitAsync();
        return shell.ExitCode;
    }

    private ModelCompletenessReport ListDisk(bool verify, string disk) =>
        Assert.Single(ModelCompletenessReport.List([disk], verify, _ => { }, _warnings.Add, default));

    private async Task<IReadOnlyList<MissingFileRange>> RestoreAsync(params string[] disks)
    {
        try
        {
            await new RestoreFromDisksHandler(disks, _warnings.Add, default).RunAsync(
                new ClientRestore(new RestoreRequest { Model = "model", Folder = Target }, null, _ => { }, default));
            return [];
        }
        catch (MissingRangesException e)
        {
            return e.Ranges;
        }
    }
}
