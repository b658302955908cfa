using WeightSwarm.Formats.Metadata;

namespace WeightSwarm.Tests.Formats.Metadata;

public sealed class ModelFileFilterTests
{
    [Theory]
    [InlineData(".env")]
    [InlineData(".env.local")]
    [InlineData(".netrc")]
    [InlineData(".ssh")]
    [InlineData("server.p12")]
    [InlineData("TLS.KEY")]
    [InlineData("id_rsa")]
    [InlineData("id_ed25519.pub")]
    [InlineData(".bash_history")]
    [InlineData(".openai_key")]
    [InlineData(".npmrc")]
    [InlineData(".git-credentials")]
    [InlineData("credentials.json")]
    public void SecretFile_IsSkippedAtAnyDepth(string name)
    {
        Assert.Equal(FileSkipReason.Secret, ModelFileFilter.Default.GetSkipReason(name));
        Assert.Equal(FileSkipReason.Secret, ModelFileFilter.Default.GetSkipReason($"a/b/{name}"));
    }

    [Theory]
    [InlineData(".ssh/config", 10, true)]
    [InlineData("a/.aws/b", 1 << 20, true)]
    [InlineData(".cache/tls.key", 10, true)]
    [InlineData("attention.key", 1 << 20, false)]
    [InlineData("attention.key/0.0", 10, false)]
    public void Secret_DependsOnFoldersAndSize(string path, long bytes, bool isSecret) =>
        Assert.Equal(isSecret, ModelFileFilter.IsSecret(path, bytes));

    [Fact]
    public void ReleasedFile_IsKeptWhateverItsName_ButItsNeighboursAreNot()
    {
        var filter = new ModelFileFilter([], ["*.pyc"])
            .WithPublisherFiles([".env", ".github/a", "a.pyc", "a/.GIT/config"]);

        Assert.All([".env", ".github", ".github/a"], path => Assert.Null(filter.GetSkipReason(path)));
        Assert.All([".github/b", "a/.env", "a.pyc", "a/.GIT/config"], p => Assert.NotNull(filter.GetSkipReason(p)));
    }

    [Theory]
    [InlineData(".DS_Store")]
    [InlineData("._model.safetensors")]
    [InlineData(".git")]
    [InlineData(".gitignore")]
    [InlineData(".model.safetensors.a1B2c3")]
    [InlineData(".cache")]
    [InlineData(".huggingface")]
    [InlineData("Thumbs.db")]
    [InlineData("thumbs.DB")]
    [InlineData("desktop.ini")]
    [InlineData("@eaDir")]
    [InlineData("lost+found")]
    [InlineData("$RECYCLE.BIN")]
    [InlineData("System Volume Information")]
    [InlineData("config.json~")]
    [InlineData("config.json.swp")]
    [InlineData("#config.json#")]
    [InlineData("Icon\r")]
    [InlineData("__pycache__")]
    [InlineData("model.safetensors:Zone.Identifier")]
    public void JunkFile_IsSkippedAtAnyDepth(string name)
    {
        Assert.Equal(FileSkipReason.Junk, ModelFileFilter.Default.GetSkipReason(name));
        Assert.Equal(FileSkipReason.Junk, ModelFileFilter.Default.GetSkipReason($"a/{name}"));
    }

    [Theory]
    [InlineData(".gitattributes")]
    [InlineData("model-00001-of-00002.safetensors")]
    [InlineData("id_to_label.json")]
    [InlineData("weights/.metadata")]
    [InlineData("layer.0/.zarray")]
    [InlineData(".zmetadata")]
    [InlineData("id/id_ID/voice.onnx")]
    [InlineData("cacert.pem")]
    [InlineData("tokens.txt")]
    [InlineData("tokenizer.json")]
    [InlineData("README.md")]
    [InlineData("keys.json")]
    [InlineData("#")]
    [InlineData("original/consolidated.00.pth")]
    public void ModelFile_IsIncluded(string path) => Assert.Null(ModelFileFilter.Default.GetSkipReason(path));

    [Fact]
    public void UserPatterns_OverrideDefaults()
    {
        var filter = new ModelFileFilter([".env", "notes/.keep", ".vscode/"], ["*.bin", "old/"]);
        Assert.Null(filter.GetSkipReason("a/.env"));
        Assert.Null(filter.GetSkipReason("notes/.keep"));
        Assert.Equal(FileSkipReason.Junk, filter.GetSkipReason("other/.keep"));
        Assert.True(filter.IsIncluded(".vscode/settings.json"));
        Assert.Equal(FileSkipReason.Excluded, filter.GetSkipReason("x/y.bin"));
        Assert.Equal(FileSkipReason.Excluded, filter.GetSkipReason("old"));
        Assert.Null(filter.GetSkipReason("model.safetensors"));
    }

    [Theory]
    [InlineData("*", ".env")]
    [InlineData("*.safetensors", "._model.safetensors")]
    [InlineData("sub", "sub/.env")]
    [InlineData("sub/**", "sub/.git")]
    public void BroadIncludePattern_DoesNotIncludeDotfiles(string pattern, string path) =>
        Assert.NotNull(new ModelFileFilter([pattern], []).GetSkipReason(path));

    [Theory]
    [InlineData("*.key", "a/server.key")]
    [InlineData("id_*", "id_rsa")]
    [InlineData(".*", ".env")]
    [InlineData("a/.e*", "a/.env")]
    public void SpecificIncludePattern_IncludesSecretFile(string pattern, string path) =>
        Assert.Null(new ModelFileFilter([pattern], []).GetSkipReason(path));

    [Fact]
    public void FileBothIncludedAndExcluded_IsSkipped() =>
        Assert.Equal(FileSkipReason.Excluded, new ModelFileFilter([".env"], [".env"]).GetSkipReason(".env"));
}
