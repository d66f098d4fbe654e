using Predastore.Shards;

namespace Predastore.Host.Config;

/// <summary>The arguments that name a host's directories and keys, for the commands that messages suggest.</summary>
internal static class DirectoryArguments
{
    /// <summary>Quoted for a shell.</summary>
    public static string Of(IEnumerable<string> words, string? metadata, IEnumerable<string> keyFiles)
        => After(words.Select(ShellText.Word), metadata, keyFiles);

    /// <summary>As <see cref="Of"/>, but the first words stay as they are.</summary>
    public static string After(IEnumerable<string> words, string? metadata, IEnumerable<string> keyFiles) => string.Join(
        ' ', words.Concat(metadata is null ? [] : ["--metadata-dir", ShellText.Word(metadata)])
            .Concat(keyFiles.Select(file => $"--encryption-key-file {ShellText.Word(file)}")));
}
