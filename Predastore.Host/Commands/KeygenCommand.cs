using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Commands;

/// <summary><c>s3d keygen</c>: makes a master key file.</summary>
internal static class KeygenCommand
{
    public static Command Create(CommandContext context)
    {
        var command = new Command("keygen", "Create a master key file (32 random bytes, mode 0600), and print the ID of the key.");
        Option<string> output = new("--out", "-o") { Description = "The new file. An existing file is never overwritten.", HelpName = "FILE", Required = true };
        command.Options.Add(output);
        command.SetAction((result, _) => CommandLine.GuardAsync(context, () =>
        {
            string path = result.GetRequiredValue(output);
            MasterKeyFile.Create(path);
            using MasterKey key = MasterKeyFile.Read(path);
            context.Out.WriteLine($"{path}: 32 random bytes, mode 0600, with the id {MasterKey.NameOf(key.Id)}. Keep a copy separate from the data: without this key, the data cannot be decrypted.");
            return Task.FromResult(ExitCode.Ok);
        }));
        return command;
    }
}
