using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Files;
using Predastore.Host.Nats;
using Predastore.Host.Terminal;

namespace Predastore.Host.Deployment.Server;

/// <summary><c>s3d server --check</c>. It binds no port and writes nothing, so it can run beside the server.</summary>
internal static class ServerCheck
{
    /// <exception cref="StartupException">A server could not work with these settings.</exception>
    public static ExitCode Run(ServerSettings settings, ClusterFlags flags, CommandContext context)
    {
        if (flags.NamesCluster)
            flags = flags.WithCredentials(settings, context.Environment);
        _ = flags.Ports.Apply(null, settings);
        string home = StorePaths.OwnOf(settings.AllDirectories is [var first, ..] ? first : Path.GetFullPath("."));
        NodeOptions node = new ServerNode(settings, flags, context).Preview(SharedSettings.None, home);
        flags.RequireScheme(node);
        ServerDoors.RequireLogDirectories(node);
        RequireFiles(SharedSettings.OfFile(settings.Flags.SettingsFile));
        if (node.Certificate is { } certificate)
            _ = new PublicCertificate(certificate);
        if (node.Nats is { } nats)
            NatsLogin.Check(nats);
        foreach (string file in settings.MasterKeyFiles)
            context.Out.WriteLine($"master key: {file} ({string.Join(", ", NodeFiles.CheckMasterKeys([file]))})");
        foreach (string warning in settings.WarningsOf(node))
            context.Error.WriteLine($"s3d: warning: {warning}");
        context.Out.WriteLine("The settings are valid.");
        return ExitCode.Ok;
    }

    private static void RequireFiles(SharedSettings settings)
    {
        SettingTables tables = settings.Tables();
        foreach ((string table, string key) in LastStart.FileKeys)
        {
            if (tables[table, key] is string file && !File.Exists(file))
                throw new StartupException($"{settings.Source}: [{table}] {key}: {file} does not exist; correct the path");
        }
    }
}
