using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>Identifies a slice by model name and index.</summary>
internal readonly record struct SliceName(string Model, int Slice) : IComparable<SliceName>
{
    public int CompareTo(SliceName other)
    {
        var models = string.CompareOrdinal(Model, other.Model);
        return models != 0 ? models : Slice.CompareTo(other.Slice);
    }

    public override string ToString() => $"{Model}/{Slice}";
}

/// <summary>A model whose correct bytes are known from a source folder that tests never damage.</summary>
internal sealed class CrashModel
{
    private readonly string _folder;
    private readonly Metainfo _metainfo;
    private readonly int _piecesPerSlice;

    private CrashModel(string name, string folder, Metainfo metainfo, int piecesPerSlice) =>
        (Name, _folder, _metainfo, _piecesPerSlice) = (name, folder, metainfo, piecesPerSlice);

    public string Name { get; }
    public Hash256 Id => _metainfo.InfoHashV2;
    public int Slices => (_metainfo.Pieces + _piecesPerSlice - 1) / _piecesPerSlice;
    public long PieceLength => _metainfo.PieceLength;
    public IEnumerable<SliceName> All => Enumerable.Range(0, Slices).Select(slice => new SliceName(Name, slice));

    /// <summary>Adds a folder on a node and reads the resulting .torrent.</summary>
    public static async Task<CrashModel> AddAsync(DaemonProcess node, string folder, string name)
    {
        var added = await node.AskAsync("add", folder, "--name", name, "--licence", "MIT");
        var info = added.GetProperty("model");
        Assert.True(Hash256.TryParseHex(info.GetProperty("info_hash_v2").GetString()!, out var id));
        var metainfo = Directory.EnumerateFiles(Path.Combine(node.State, "content"), "*", SearchOption.AllDirectories)
            .Select(path => Metainfo.Parse(File.ReadAllBytes(path)).Metainfo).First(found => found?.InfoHashV2 == id);
        var model = new CrashModel(name, folder, metainfo!, info.GetProperty("pieces_per_slice").GetInt32());
        Assert.Equal(info.GetProperty("slices").GetInt32(), model.Slices);
        return model;
    }

    /// <summary>Returns the number of file bytes in a slice.</summary>
    public long GetSliceBytes(int slice) => GetPieces(slice).Sum(_metainfo.GetPieceBytes);

    /// <summary>Returns the total size of a slice's intact pieces in the save folder.</summary>
    public long GetIntactBytes(string saveFolder, int slice) =>
        GetPieces(slice).Where(piece => IsPieceIntact(saveFolder, piece)).Sum(_metainfo.GetPieceBytes);

    /// <summary>Whether a slice is intact in the save folder.</summary>
    public bool IsSliceIntact(string saveFolder, int slice) =>
        GetPieces(slice).All(piece => IsPieceIntact(saveFolder, piece));

    /// <summary>Flips one bit in a random piece of a slice.</summary>
    public void Flip(string saveFolder, int slice, Random random)
    {
        var pieces = GetPieces(slice).ToList();
        var piece = pieces[random.Next(pieces.Count)];
        var (path, at, bytes) = Locate(piece);
        Damage.Flip(Path.Combine(saveFolder, _metainfo.Name, path), at + random.Next(bytes));
    }

    /// <summary>Returns the slices that one node reports for a holder.</summary>
    /// <param name="observer">The node to query.</param>
    /// <param name="holder">The node whose slices are returned.</param>
    /// <param name="claims">Whether to return the slices being fetched instead of those held.</param>
    public async Task<IEnumerable<SliceName>> GetHeldAsync(
        DaemonProcess observer, DaemonProcess holder, bool claims = false) =>
        (await HeldSlices.GetAsync(observer, Name, holder, claims)).Select(slice => new SliceName(Name, slice));

    private IEnumerable<int> GetPieces(int slice) => Enumerable.Range(
        slice * _piecesPerSlice, Math.Min(_piecesPerSlice, _metainfo.Pieces - slice * _piecesPerSlice));

    private (string Path, long At, int Bytes) Locate(int piece)
    {
        var file = _metainfo.Files[_metainfo.GetFileIndex(piece)];
        return (file.Path, (piece - file.FirstPiece) * _metainfo.PieceLength, (int)_metainfo.GetPieceBytes(piece));
    }

    private bool IsPieceIntact(string saveFolder, int piece)
    {
        var (path, at, bytes) = Locate(piece);
        var found = Read(Path.Combine(saveFolder, _metainfo.Name, path), at, bytes);
        return found is not null && found.AsSpan().SequenceEqual(Read(Path.Combine(_folder, path), at, bytes));
    }

    private static byte[]? Read(string path, long at, int bytes)
    {
        if (!File.Exists(path)) return null;
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        if (file.Length < at + bytes) return null;
        var block = new byte[bytes];
        file.Position = at;
        file.ReadExactly(block);
        return block;
    }
}
