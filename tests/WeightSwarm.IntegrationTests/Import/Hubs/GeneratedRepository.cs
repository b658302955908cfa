using System.Text;
using System.Text.Json;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Generates repositories with odd names, hidden files and shards, and downloads them as clients do.</summary>
internal static class GeneratedRepository
{
    private static readonly string[] _folders =
        ["", "", "id/id_ID/", ".eval_results/", "attention.key/", "größe 模型/", "__pycache__/", ".github/a/", "-x/"];

    private static readonly string[] _names =
    [
        ".metadata", ".zarray", ".gitignore", ".DS_Store", "._model.safetensors", ".env", "id_rsa.pub", "cacert.pem",
        "vocab.key", "credentials.json", "notes~", "notes.part", "#1#", "100% a+b&c?.txt", "it's $HOME", "Thumbs.db",
    ];

    public static HubRepository Create(string name, string folder, Random random)
    {
        Write(folder, "README.md", "---\nlicense: apache-2.0\n---\n");
        for (var left = random.Next(3, 9); left > 0; left--)
            ModelFolder.Write(folder, Pick(_folders) + Pick(_names), Pick([0, 40, 12_000]), random.Next());
        var (at, count) = (Pick(["", "id/id_ID/", "größe 模型/"]), random.Next(1, 4));
        var total = count + random.Next(3);
        var shards = Enumerable.Range(1, count).ToDictionary(n => $"w{n}", n => $"m-{n:D5}-of-{total:D5}.safetensors");
        foreach (var shard in shards.Values) WriteWeights(folder, at + shard, random);
        Write(folder, at + "m.safetensors.index.json", JsonSerializer.Serialize(new { weight_map = shards }));
        return new HubRepository(name, folder);

        T Pick<T>(T[] items) => items[random.Next(items.Length)];
    }

    public static void Write(string folder, string path, string text) =>
        ToolStores.Write(Path.Combine(folder, path), Encoding.UTF8.GetBytes(text));

    public static void WriteWeights(string folder, string path, Random random)
    {
        var data = new byte[random.Next(20_000, 90_000)];
        random.NextBytes(data);
        var header = JsonSerializer.SerializeToUtf8Bytes(
            new { w = new { dtype = "U8", shape = new[] { data.Length }, data_offsets = new[] { 0, data.Length } } });
        ToolStores.Write(
            Path.Combine(folder, path), [.. BitConverter.GetBytes((long)header.Length), .. header, .. data]);
    }

    /// <summary>Writes a Hugging Face cache and returns the snapshot's folder.</summary>
    public static string ToCache(this HubRepository repository, string cache) => ToolStores.Hub(
        cache, repository.Name, repository.Commit, repository.Paths.Select(path => (path, repository.Read(path))));

    /// <summary>Writes what <c>hf download --local-dir</c> does.</summary>
    public static string ToLocalFolder(this HubRepository repository, string folder)
    {
        foreach (var path in repository.Paths)
        {
            var content = repository.Read(path);
            ToolStores.Write(Path.Combine(folder, path), content);
            var etag = repository.IsLarge(path) ? ToolStores.Hash(content) : GitObject.ComputeId("blob", content);
            Write(
                folder, $".cache/huggingface/download/{path}.metadata",
                $"{repository.Commit}\n{etag}\n{DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1}\n");
        }
        return folder;
    }

    /// <summary>Clones with a filter that replaces pointers with their content, as Git LFS does.</summary>
    public static string ToClone(this HubRepository repository, string folder)
    {
        HubGit.Run(["clone", "--quiet", "--no-checkout", HubGit.GetRepositoryPath(repository.Folder), folder]);
        Write(folder, ".git/info/attributes", "* filter=large\n");
        HubGit.Run(["-C", folder, "-c", $"filter.large.smudge=cat '{repository.Folder}'/%f", "reset", "-q", "--hard"]);
        HubGit.Run(["-C", folder, "remote", "set-url", "origin", $"https://huggingface.co/{repository.Name}"]);
        return folder;
    }

    /// <summary>
    /// Waits until no file has a writer. A process that another test is starting shares this one's descriptors until
    /// its exec, and <c>add</c> would reject the folder.
    /// </summary>
    public static string WaitUntilClosed(string folder)
    {
        foreach (var path in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
            WrittenFile.WaitUntilClosed(path);
        return folder;
    }
}
