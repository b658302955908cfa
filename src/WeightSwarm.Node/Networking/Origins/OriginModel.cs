using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// One model at its origin: its files there, and what is wrong with it. May be called from any thread.
/// </summary>
internal sealed class OriginModel(ModelContent content, Origin origin, OriginServer server)
{
    private const int MaxWitnesses = 16;

    private readonly Dictionary<(int File, long Offset), PieceWitness> _witnesses = [];
    private readonly Dictionary<string, int> _files = IndexOf(content.Metainfo);

    public string Name => content.Entry.Model;

    public Hash256 Id => content.Entry.ModelId;

    public Origin Origin => origin;

    public OriginServer Server => server;

    /// <summary>Its files there.</summary>
    public OriginFiles Files { get; } = new(origin, file =>
    {
        var known = content.Metainfo.Files[file];
        return (known.Path, known.Bytes);
    });

    /// <summary>Of this model alone.</summary>
    public OriginHealth Health { get; } = new();

    public MetainfoFile FileAt(int file) => content.Metainfo.Files[file];

    /// <summary>
    /// The file that the engine means by a path below its web seed: the torrent's name, then the file's path; for a
    /// torrent of a single file libtorrent says the name alone, even where the file lies in a folder of that name. -1
    /// when the torrent has no such file.
    /// </summary>
    public int Find(string path)
    {
        var name = content.Metainfo.Name;
        if (content.Metainfo.Files.Length == 1 && path == name) return 0;
        if (path.StartsWith(name + "/", StringComparison.Ordinal)) path = path[(name.Length + 1)..];
        return _files.GetValueOrDefault(path, -1);
    }

    /// <summary>Who watches the bytes of a file from there on: whoever saw those just before, or a new one.</summary>
    public PieceWitness WitnessAt(int file, long offset)
    {
        lock (_witnesses)
            return _witnesses.Remove((file, offset), out var known)
                ? known
                : new PieceWitness(content.Metainfo, FileAt(file), offset);
    }

    /// <summary>Keeps a witness for the request that goes on where this one ended: the engine asks in runs of
    /// blocks, and not of pieces.</summary>
    public void Keep(int file, PieceWitness witness)
    {
        lock (_witnesses)
        {
            if (_witnesses.Count >= MaxWitnesses)
            {
                foreach (var old in _witnesses.Values) old.Dispose();
                _witnesses.Clear();
            }
            if (_witnesses.Remove((file, witness.Offset), out var same)) same.Dispose();
            _witnesses[(file, witness.Offset)] = witness;
        }
    }

    private static Dictionary<string, int> IndexOf(Metainfo metainfo)
    {
        var files = new Dictionary<string, int>(StringComparer.Ordinal);
        for (var i = 0; i < metainfo.Files.Length; i++) files[metainfo.Files[i].Path] = i;
        return files;
    }
}
