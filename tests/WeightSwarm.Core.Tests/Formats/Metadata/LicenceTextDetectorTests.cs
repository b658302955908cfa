using WeightSwarm.Formats.Metadata;

namespace WeightSwarm.Tests.Formats.Metadata;

public class LicenceTextDetectorTests
{
    [Theory]
    [InlineData("\n  Apache License\n  Version 2.0, January 2004\n  http://www.apache.org/licenses/\n", "Apache-2.0")]
    [InlineData("MIT License\n\nCopyright (c) 2025 Somebody\n", "MIT")]
    [InlineData("Copyright 2025\n\nPermission is hereby granted, free of charge, to any person obtaining", null)]
    [InlineData("LLAMA 3.2 COMMUNITY LICENSE AGREEMENT\nLlama 3.2 Version Release Date: ...", "LicenseRef-llama3.2")]
    [InlineData("Our own terms\n\nYou may look at it.", null)]
    [InlineData("", null)]
    public void Identify_RecognisesANameButNoFragment(string text, string? licence) =>
        Assert.Equal(licence, LicenceTextDetector.Identify(text));

    [Fact]
    public void StandardTexts_AreRecognisedInAnyLayout_ButNotWithAnotherWord() =>
        Assert.All(StandardLicenceText.All.Select(one => one.Id), id =>
        {
            using var file = new StreamReader(
                typeof(ModelLicence).Assembly.GetManifestResourceStream($"Licences/{id}")!);
            var words = file.ReadToEnd().Split("%%")[1].Split(' ', '\n');

            Assert.True(ModelLicence.IsPermissive(id));
            Assert.Equal(id, ModelLicence.Decide([], "", [string.Join("\r\n", words)]).Id);
            Assert.Equal(id, ModelLicence.Decide([id], "", [string.Join(' ', words)]).Id);
            for (var eighth = 0; eighth <= 8; eighth++)
            {
                var at = words.Length * eighth / 8;
                AssertRejected(id, string.Join(' ', words[..at].Append("not").Concat(words[at..])));
            }
        });

    [Theory]
    [InlineData("Acme.\nCopyright (c) Acme Corporation.\n\n# The MIT Licence (MIT)")]
    [InlineData("Copyright (c) Acme Platforms, Inc. and its affiliates. All rights reserved.")]
    [InlineData("© 2023-2025 José A. Pérez <jose@example.org>\nCopyright 2025 acme")]
    [InlineData("Copyright 2024 The Acme Institute for Artificial Intelligence")]
    public void CopyrightLines_AreNoTerms(string heading) =>
        Assert.Equal("MIT", LicenceTextDetector.Identify($"{heading}\n{MitLicence.Terms}"));

    [Theory]
    [InlineData("Modified MIT License")]
    [InlineData("No person shall sell copies of the Software.")]
    [InlineData("Copyright 2025 Acme. Hobbyists Welcome")]
    [InlineData("Copyright 2025 Acme (Research)")]
    [InlineData("Copyright 2025 Acme Research Only")]
    [InlineData("COPYRIGHT 2025 ACME NONCOMMERCIAL")]
    [InlineData("Copyright holders charge companies")]
    [InlineData("Copyright 2025 禁止商用")]
    [InlineData("MIT License 禁止商用")]
    public void AddedTerms_AreRejectedAnywhere(string terms)
    {
        AssertRejected("MIT", $"{terms}\n{MitLicence.Terms}");
        AssertRejected("MIT", $"{MitLicence.Terms}\n{terms}");
        AssertRejected("MIT", terms);
    }

    [Fact]
    public void TruncatedFile_IsRejected() =>
        AssertRejected("MIT", MitLicence.Terms.PadRight(LicenceTextDetector.MaxBytes));

    private static void AssertRejected(string tag, string text)
    {
        Assert.Null(LicenceTextDetector.Identify(text));
        Assert.Equal($"{tag} AND {ModelLicence.Other}", ModelLicence.Decide([tag], "", [text]).Id);
    }
}
