using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>
/// The proved files in a target's folder, and the merged proof. That is saved in the staging folder, so that the next
/// run can prove the files of a holder that is gone. Not thread-safe.
/// </summary>
internal sealed class CollectedFiles(NameQuery query, ICommitTarget target)
{
    private const UnixFileMode Mode0644 =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly CommitObjects _objects = new();
    private readonly Dictionary<string, CommitFileMatch> _kept = [];
    private readonly HashSet<(string Path, string Id)> _examined = [];
    private readonly HashSet<string> _conflicts = [];

    public IReadOnlyCollection<CommitFileMatch> Kept => _kept.Values;

    public long Bytes { get; private set; }

    private string ProofPath => Path.Combine(target.StagingFolder, "proof");

    /// <summary>Merges the proof that an earlier run saved, and others. A damaged proof is ignored.</summary>
    public void Load(IEnumerable<byte[]> others)
    {
        var saved = DiskFiles.FileExists(ProofPath) ? DiskFiles.TryRead(ProofPath, GitCommitProof.MaxBytes) : null;
        foreach (var bytes in others.Append(saved ?? []))
            if (GitCommitProof.Parse(bytes) is { } proof && Match(proof, []) is not null) _objects.Add(proof);
    }

    /// <summary>Merges the proofs of new copies, and proves the wanted files that are in the folder already.</summary>
    public async Task ExamineAsync(List<FoundCopy> copies, CancellationToken cancellation)
    {
        foreach (var copy in copies) _objects.Add(copy.Coverage.Proof);
        if (_objects.ToProof() is not { } proof) return;
        var offered = copies.SelectMany(copy => copy.Coverage.Matches).ToList();
        var unlisted = CommitObjects.ListOthers(CommitObjects.CreateListing(proof), [])
            .Where(path => ModelPath.Validate(path) is null).Distinct()
            .Select(path => new ManifestFile(path, 1, default, default));
        foreach (var (file, id, _) in offered.Concat(Match(proof, unlisted)!.Files))
        {
            cancellation.ThrowIfCancellationRequested();
            var isMissing = id.Length > 0 && query.Selects(file.Path) && !_kept.ContainsKey(file.Path);
            if (!isMissing || !_examined.Add((file.Path, id))) continue;
            if (!DiskFiles.Exists(Path.Combine(target.Folder, file.Path))) continue;
            if (await CommitFileProver.ProveAsync(target.Folder, file.Path, id, cancellation) is { } proved)
            {
                Add(proved with { File = proved.File with { PiecesRoot = file.PiecesRoot } });
                StagedFiles.Discard(target.StagingFolder, [file.Path]);
            }
            else _conflicts.Add(file.Path);
        }
        // A file that no copy could replace is left alone.
        foreach (var match in offered)
            if (_conflicts.Remove(match.File.Path)) target.ResolveConflict(match.File.Path);
        if (copies.Exists(copy => !copy.Coverage.Files.IsEmpty)) Save(proof);
    }

    public void Add(CommitFileMatch proved)
    {
        if (_kept.TryAdd(proved.File.Path, proved)) Bytes += proved.File.Bytes;
        _conflicts.Remove(proved.File.Path);
    }

    /// <summary>Describes the folder as it would be with some more files.</summary>
    public CommitCoverage Forecast(IEnumerable<CommitFileMatch> more) =>
        CommitCoverage.Create(query, _objects.ToProof(), _kept.Values.Concat(more));

    /// <summary>Describes the folder, with one proof for all of its files.</summary>
    public CommitCoverage Describe()
    {
        if (_objects.ToProof() is not { } proof) return Forecast([]);
        // One copy may have a link's text as a file, where another has followed the link.
        var ids = _kept.Values.Select(match => match.Id).ToHashSet();
        var links = proof.Links.RemoveAll(link => ids.Contains(GitObject.ComputeId("blob", link.Span)));
        proof = proof with { Links = links };
        var matches = Match(proof, _kept.Values.Select(match => match.File))!.Files;
        return CommitCoverage.Create(query, proof, matches.Where(match => match.Id == _kept[match.File.Path].Id));
    }

    private VerifiedCommit? Match(GitCommitProof proof, IEnumerable<ManifestFile> files) =>
        GitCommitProofVerifier.Match(proof, query.Commit, Manifest.FromFiles(files)).Chain;

    private void Save(GitCommitProof proof)
    {
        DiskFiles.CreateFolder(target.StagingFolder);
        DiskFiles.WriteAtomically(ProofPath, proof.ToBytes(), Mode0644, replace: true);
    }
}
