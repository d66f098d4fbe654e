using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands.Admin;

/// <summary>The flags that prove access to a host, for changes that the S3 root key alone must not make.</summary>
internal sealed class HostProofOptions
{
    public Option<string?> Directory { get; } = new("--data-dir")
    {
        Description = "A data directory of 's3d server' on this host. Its master key proves that you have access to a host.",
        HelpName = "DIR",
    };

    public Option<string[]> KeyFiles { get; } = new("--encryption-key-file")
    {
        Description = "The master key file, as that proof, if the key is not stored with the data.",
        HelpName = "FILE",
    };

    public bool AreGiven(ParseResult result) => result.GetValue(Directory) is not null || result.GetValue(KeyFiles) is [_, ..];

    /// <summary>Where the keys are looked for.</summary>
    public string[] FilesOf(ParseResult result, CommandContext context)
    {
        IEnumerable<string> directories = result.GetValue(Directory) is { } word ? ServerWords.Folders([word]) : [];
        return
        [
            .. directories.Select(StoreKeys.MasterFileOf)
                .Concat(result.GetValue(KeyFiles) ?? []).Append(context.Environment(NodeSetting.KeyFileVariable))
                .OfType<string>(),
        ];
    }

    /// <summary>The keys. <paramref name="copy"/> must not be one of their files, which a rotation rewrites.</summary>
    /// <exception cref="StartupException">There is no readable master key.</exception>
    public byte[][] Read(ParseResult result, CommandContext context, string? copy = null)
    {
        string[] files = FilesOf(result, context);
        if (copy is not null
            && files.Where(Files.KeyFiles.Exists).Select(Path.GetFullPath).Contains(Path.GetFullPath(copy)))
            throw new StartupException($"{copy} is the key file itself; save the copy to a new file", ExitCode.Usage);
        return RawKeys.Split(MemberKeys.Read(files)) is [_, ..] keys ? keys : throw new StartupException(
            files is [var first, ..]
                ? $"cannot read a master key from {first}; run the command as its owner, or specify --encryption-key-file FILE"
                : "this command needs the master key as proof of host access; add --data-dir DIR or --encryption-key-file FILE",
            ExitCode.Usage);
    }
}
