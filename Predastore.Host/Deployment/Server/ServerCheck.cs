using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Features.Nats;
using Predastore.Host.Files;
using Predastore.Host.Plans;
using Predastore.Host.Terminal;

namespace Predastore.Host.Deployment.Server;

/// <summary><c>s3d server --check</c>. It binds no port and writes nothing, so it can run beside the server.</summary>
internal static class ServerCheck
{
    /// <param name="settings">The flags and variables.</param>
    /// <param name="flags">Those of them that are about a cluster.</param>
    /// <param name="listsSettings">True to print each setting with its source.</param>
    /// <param name="context">The terminal.</param>
    /// <param name="cancel">Ends the survey of MinIO's drives.</param>
    /// <exception cref="StartupException">A server could not work with these settings.</exception>
    public static async Task<ExitCode> RunAsync(
        ServerSettings settings, ClusterFlags flags, bool listsSettings, CommandContext context, CancellationToken cancel)
    {
        if (flags.NamesCluster)
            _ = PeerContacts.ReadSecret(context.Environment, settings.Root);
        _ = flags.Ports.Apply(null, settings);
        var host = new HostSettings(settings, flags);
        (SettingValues values, ClientPorts ports) = host.Preview(SettingValues.None);
        foreach (SettingRow row in NodeSetting.FileKeys)
        {
            if (host.File.Values.ValueOf(row) is string file && !File.Exists(file))
                throw new StartupException($"{host.File.File}: {row.Name}: {file} does not exist; correct the path");
        }

        if (ports.Certificate is { } certificate)
            _ = new PublicCertificate(certificate);
        NatsLogin.Check(values);
        if (settings.MinioParity is not null)
            CheckParity(settings, flags);
        foreach (string file in settings.MasterKeyFiles)
            context.Out.WriteLine($"master key: {file} ({string.Join(", ", NodeFiles.CheckMasterKeys([file]))})");
        foreach (string warning in settings.WarningsOf(ports))
            context.Error.WriteLine($"s3d: warning: {warning}");
        if (listsSettings)
            List(settings, flags, host, flags.NamesCluster ? values : HostSettings.WithoutGrace(values), context.Out);
        if (await TakeoverCheck.FindImportAsync(settings, flags, cancel) is { } own)
            await TakeoverCheck.RunAsync(own, flags, context, cancel);
        context.Out.WriteLine("The settings are valid.");
        return ExitCode.Ok;
    }

    // Among the directories of a host list, the store is in those of this host.
    private static IEnumerable<HostDirectories> Candidates(ServerSettings settings, ClusterFlags flags)
        => (flags.List?.Directories.Select(ServerWords.Folders) ?? [settings.Folders])
            .DistinctBy(directories => string.Join('\n', directories))
            .Select(directories => HostDirectories.Read(directories, settings.Disks.MetadataDirectory, probes: false));

    private static void CheckParity(ServerSettings settings, ClusterFlags flags)
    {
        if (Candidates(settings, flags).Select(found => found.State?.Definition.Parity ?? found.Note?.Parity)
            .FirstOrDefault(parity => parity is not null) is int stored)
            settings.Parity.Require(stored);
        else if (flags is { Join: null, Token: null })
            _ = settings.Parity.LayoutFor(flags.List?.DiskCounts ?? [Math.Max(1, settings.Folders.Count)]);
    }

    // Only the member file has the shared settings.
    private static void List(
        ServerSettings settings, ClusterFlags flags, HostSettings host, SettingValues values, TextWriter output)
    {
        ClusterDefinition? definition =
            Candidates(settings, flags).Select(found => found.State).FirstOrDefault(state => state is not null)?.Definition;
        if (definition is not null)
            values = host.Resolve(definition, definition.Settings);
        foreach (SettingRow row in ServerSetting.All)
        {
            Given? given = values.SourceOf(row);
            string? text = row.Key is not null && values.ValueOf(row) is { } value
                ? SettingRow.Show(value)
                : given?.Text ?? row.DefaultText;
            if (text is not null
                && (given is not null || row.Group is { Table: null } or { MergesByKey: true } || values.Has(row.Group)))
                output.WriteLine($"{row.Name} = {SettingEntry.Hide(text, row.IsSecret)}  ({SourceOf(row, given)})");
        }

        // The shared settings name the file that they once came from.
        string SourceOf(SettingRow row, Given? given) => given is not GivenInFile || given == host.File.Values.SourceOf(row)
            ? given?.Source ?? "default"
            : definition?.Import?.Joins?.SettingsIn(definition, definition.Settings).Values.Has(row) == true
            ? "the cluster file"
            : "the shared settings";
    }
}
