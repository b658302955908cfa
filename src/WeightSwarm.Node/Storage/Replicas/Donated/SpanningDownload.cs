using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Replicas.Donated;

/// <summary>
/// Divides a finished download among the donated folders that have its files; those outside the download's own folder
/// are symbolic links in it. Each slice goes to the folder of its last file.
/// </summary>
internal sealed class SpanningDownload
{
    private readonly ModelContent _content;
    private readonly List<(MetainfoFileEntry File, string Path, Donation Donation)> _files = [];
    private readonly Donation[] _homes;

    /// <exception cref="IOException">A file is unavailable, or is not in a donated folder.</exception>
    public SpanningDownload(ModelContent content, string source, IReadOnlyList<Donation> donations)
    {
        (_content, _homes) = (content, new Donation[content.Entry.Slices]);
        foreach (var file in content.Metainfo.Files)
        {
            var link = new FileInfo(Path.Combine(source, file.Path));
            var path = link.LinkTarget ?? link.FullName;
            var donation = donations.FirstOrDefault(each => DonationPaths.IsWithin(path, each.Path))
                ?? throw new IOException($"'{path}' is no longer in a donated folder");
            _files.Add((file, path, donation));
            foreach (var slice in GetSlices(file)) _homes[slice] = donation;
        }
    }

    public IEnumerable<Donation> Donations => _homes.Distinct();

    public bool IsOnlyIn(Donation donation) => _files.TrueForAll(file => file.Donation.Id == donation.Id);

    public IEnumerable<int> GetSlices(Donation donation) =>
        Enumerable.Range(0, _homes.Length).Where(slice => _homes[slice] == donation);

    /// <summary>
    /// Durably creates the model's save folder in one donated folder. The download stays intact where hard links are
    /// supported, so this can be repeated after a crash.
    /// </summary>
    public void Place(Donation donation, string folder)
    {
        foreach (var (index, (file, path, home)) in _files.Index().OrderBy(each => each.Item.Donation != donation))
        {
            var slices = GetSlices(file).Where(slice => _homes[slice] == donation).ToList();
            if (slices.Count == 0 && file.Bytes > 0) continue;
            var target = Path.Combine(folder, _content.Metainfo.Name, file.Path);
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            if (file.Bytes == 0) File.Open(target, FileMode.CreateNew).Dispose();
            else if (home != donation) CopyEnd(file, path, target, slices[0]);
            else if (!HardLink.TryCreate(path, target, file.Bytes)) ScratchFiles.Move(path, target);
            if (home == donation) _files[index] = (file, target, home);
        }
        foreach (var each in Directory.GetDirectories(folder, "*", SearchOption.AllDirectories))
            FileFlusher.FlushFolder(each);
        FileFlusher.FlushFolder(folder);
        FileFlusher.FlushFolder(Path.GetDirectoryName(folder)!);
    }

    private IEnumerable<int> GetSlices(MetainfoFileEntry file) =>
        file.Bytes == 0 ? [] : _content.Entry.GetSlices(file.FirstPiece, file.Pieces);

    /// <summary>Copies the part of a file that is in its last slice, and leaves a hole before it.</summary>
    private void CopyEnd(MetainfoFileEntry file, string from, string to, int slice)
    {
        var (first, _) = _content.Entry.GetPieceRange(slice);
        using FileStream input = File.OpenRead(from), output = File.Open(to, FileMode.CreateNew);
        input.Position = output.Position = Math.Max(0, first - file.FirstPiece) * _content.Metainfo.PieceLength;
        input.CopyTo(output);
        output.Flush(flushToDisk: true);
    }
}
