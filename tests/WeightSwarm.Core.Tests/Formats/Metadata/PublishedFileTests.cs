using System.Text;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;

namespace WeightSwarm.Tests.Formats.Metadata;

/// <summary>Tests configuration and licence files as model authors write them.</summary>
public sealed class PublishedFileTests
{
    private const string Grant = MitLicence.Terms;
    private const string Apache = "Apache License\nVersion 2.0, January 2004\n";

    [Fact]
    public void LongNameThatStartsLikeAToken_IsNotASecret() =>
        Assert.Null(SecretScanner.Find("\"out/hf_llama3_8b_instruct_merged_step_2000\""u8));

    [Fact]
    public void TokenFollowedByASuffix_IsASecret() =>
        Assert.NotNull(SecretScanner.Find(Encoding.ASCII.GetBytes($"hf_{new string('k', 34)}_old")));

    [Theory]
    [InlineData("[NaN,Infinity,-Infinity]", "[0  ,0       ,-0       ]")]
    [InlineData("""["NaN \" NaN","\\",NaN]""", """["NaN \" NaN","\\",0  ]""")]
    [InlineData("\"\\", "\"\\")]
    public void NonFiniteNumbers_AreReplacedOutsideStrings(string json, string expected) =>
        Assert.Equal(expected, Encoding.UTF8.GetString(NonFiniteNumberFilter.Apply(Encoding.UTF8.GetBytes(json)).Span));

    [Fact]
    public void ConfigWithInfinity_StillNamesItsDependencies()
    {
        var reader = new RelatedModelsReader("org/m", ["config.json"]);

        Assert.True(reader.Read("config.json", """{"a":Infinity,"b":"acme/code--m.Model"}"""u8.ToArray()));
        Assert.False(reader.Read("config.json", """{"a":"""u8.ToArray()));
        Assert.Equal("acme/code", Assert.Single(reader.Build(null).Required).Model);
    }

    [Theory]
    [InlineData("MIT License\r\n\r\nCopyright (c) 2025 Acme Ltd\r\n\r\n" + Grant, "MIT")]
    [InlineData("Modified MIT License\n" + Grant, null)]
    [InlineData("MIT License\n" + Grant + "\nCommercial use is prohibited.", null)]
    [InlineData("Acme Research Terms\n" + Grant, null)]
    [InlineData(Apache + "The weights are for non-commercial use.", null)]
    public void LicenceWithAddedTerms_IsNotRecognised(string text, string? licence) =>
        Assert.Equal(licence, LicenceTextDetector.Identify(text));

    [Fact]
    public void LicenceFilesThatDiffer_GiveNoLicence()
    {
        Assert.Equal("MIT", LicenceTextDetector.IdentifyAll([Grant, "MIT License"]));
        Assert.Null(LicenceTextDetector.IdentifyAll([Grant, Apache]));
        Assert.Null(LicenceTextDetector.IdentifyAll([Grant, "Acme Model Terms"]));
    }

    [Theory]
    [InlineData("LICENSE", true)]
    [InlineData("licence.md", true)]
    [InlineData("LICENSE-MODEL", true)]
    [InlineData("MODEL_LICENSE.txt", true)]
    [InlineData("LICENSE.MIT", true)]
    [InlineData("THIRD_PARTY_LICENSE", false)]
    [InlineData("license_plate.safetensors", false)]
    [InlineData("vendor/LICENSE", false)]
    public void IsLicence_MatchesOnlyTheModelsOwnLicence(string path, bool expected) =>
        Assert.Equal(expected, CompanionFileFinder.IsLicence(path));
}
