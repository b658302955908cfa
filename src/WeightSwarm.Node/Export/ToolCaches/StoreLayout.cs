using System.Collections.Immutable;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Export.ToolCaches;

/// <summary>What the folder of another program gets, for it to have a model. All paths are relative to that.</summary>
/// <param name="Files">The model's files.</param>
/// <param name="Texts">What is written beside them, once they are there.</param>
/// <param name="Name">What the program calls the model.</param>
public sealed record StoreLayout(ImmutableArray<StoredFile> Files, ImmutableArray<StoredText> Texts, string Name);

/// <summary>A file of a model in the folder of another program.</summary>
/// <param name="Source">Which, and where it lies now.</param>
/// <param name="Path">Where it goes.</param>
/// <param name="Link">Where a symbolic link leads to it from; empty: nowhere.</param>
public sealed record StoredFile(LocatedFileInfo Source, string Path, string Link = "");

/// <summary>A small file that the program reads to find the others.</summary>
/// <param name="Path">Where it goes.</param>
/// <param name="Text">What it says.</param>
/// <param name="Mark">The part of the text that matters: another text with that is as good.</param>
/// <param name="IsNeeded">The program does not find the model without it.</param>
public sealed record StoredText(string Path, string Text, string Mark, bool IsNeeded);
