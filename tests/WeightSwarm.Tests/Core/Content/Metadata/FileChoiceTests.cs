using WeightSwarm.Core.Content.Metadata;

namespace WeightSwarm.Tests.Core.Content.Metadata;

public sealed class FileChoiceTests
{
    [Theory]
    [InlineData(".env")]
    [InlineData(".env.local")]
    [InlineData(".netrc")]
    [InlineData(".ssh")]
    [InlineData("server.pem")]
    [InlineData("TLS.KEY")]
    [InlineData("id_rsa")]
    [InlineData("id_ed25519.pub")]
    [InlineData("id_work")]
    [InlineData("credentials.json")]
    public void Of_NameOfASecret_IsLeftOutAtEveryDepth(string name)
    {
        Assert.Equal(LeftOutKind.Secret, FileChoice.Default.Of(name));
        Assert.Equal(LeftOutKind.Secret, FileChoice.Default.Of($"a/b/{name}"));
        Assert.True(FileChoice.IsSecret($"a/{name}/b"));
    }

    [Theory]
    [InlineData(".DS_Store")]
    [InlineData("._model.safetensors")]
    [InlineData(".git")]
    [InlineData(".gitignore")]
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
    public void Of_Litter_IsLeftOutAtEveryDepth(string name)
    {
        Assert.Equal(LeftOutKind.Litter, FileChoice.Default.Of(name));
        Assert.Equal(LeftOutKind.Litter, FileChoice.Default.Of($"a/{name}"));
    }

    [Theory]
    [InlineData(".gitattributes")]
    [InlineData("model-00001-of-00002.safetensors")]
    [InlineData("id_to_label.json")]
    [InlineData("tokens.txt")]
    [InlineData("tokenizer.json")]
    [InlineData("README.md")]
    [InlineData("keys.json")]
    [InlineData("#")]
    [InlineData("original/consolidated.00.pth")]
    public void Of_FileOfAModel_IsTaken(string path) => Assert.Null(FileChoice.Default.Of(path));

    [Fact]
    public void Of_WhatTheOwnerNames_GoesBeforeTheList()
    {
        var choice = new FileChoice([".env", "notes/.keep", ".vscode/"], ["*.bin", "old/"]);
        Assert.Null(choice.Of("a/.env"));
        Assert.Null(choice.Of("notes/.keep"));
        Assert.Equal(LeftOutKind.Litter, choice.Of("other/.keep"));
        Assert.True(choice.IsIncluded(".vscode/settings.json"));
        Assert.Equal(LeftOutKind.Excluded, choice.Of("x/y.bin"));
        Assert.Equal(LeftOutKind.Excluded, choice.Of("old"));
        Assert.Null(choice.Of("model.safetensors"));
    }

    [Theory]
    [InlineData("*", ".env")]
    [InlineData("*.safetensors", "._model.safetensors")]
    [InlineData("sub", "sub/.env")]
    [InlineData("sub/**", "sub/.git")]
    public void IsIncluded_ByAWidePattern_TakesNoDotfile(string pattern, string path) =>
        Assert.NotNull(new FileChoice([pattern], []).Of(path));

    [Theory]
    [InlineData("*.pem", "a/server.pem")]
    [InlineData("id_*", "id_rsa")]
    [InlineData(".*", ".env")]
    [InlineData("a/.e*", "a/.env")]
    public void IsIncluded_ByItsKind_IsTaken(string pattern, string path) =>
        Assert.Null(new FileChoice([pattern], []).Of(path));

    [Fact]
    public void Of_WhatIsBothIncludedAndExcluded_IsLeftOut() =>
        Assert.Equal(LeftOutKind.Excluded, new FileChoice([".env"], [".env"]).Of(".env"));
}
