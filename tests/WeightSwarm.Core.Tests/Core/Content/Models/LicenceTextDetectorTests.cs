using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Tests.Core.Content.Models;

public class LicenceTextDetectorTests
{
    [Theory]
    [InlineData("\n   Apache License\n   Version 2.0, January 2004\n   http://www.apache.org/\n", "Apache-2.0")]
    [InlineData("MIT License\n\nCopyright (c) 2025 Somebody\n", "MIT")]
    [InlineData("Copyright 2025\n\nPermission is hereby granted, free of charge, to any person obtaining", "MIT")]
    [InlineData("LLAMA 3.2 COMMUNITY LICENSE AGREEMENT\nLlama 3.2 Version Release Date: ...", "LicenseRef-llama3.2")]
    [InlineData("Our own terms\n\nYou may look at it.", null)]
    [InlineData("", null)]
    public void Identify_RecognisesLicenceByOpeningText(string text, string? licence) =>
        Assert.Equal(licence, LicenceTextDetector.Identify(text));
}
