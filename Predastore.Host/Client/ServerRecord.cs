using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Host.Client.Profiles;
using Predastore.Host.Files;

namespace Predastore.Host.Client;

/// <summary>
/// What a running server tells the commands on its host. Only it knows which scheme and certificate are in force: they may come
/// from its command line or from the shared settings, and its files may have been edited since. The file is one line of JSON,
/// followed by the certificate. It has no secret, only the server's user can write it, and it counts only while its process runs.
/// </summary>
/// <param name="Endpoint">Where this host reaches S3.</param>
/// <param name="Region">The region of the store.</param>
/// <param name="KeyId">The ID of the root key.</param>
/// <param name="Home">The directory with the metadata of the node. It has the root key, unless variables gave that.</param>
/// <param name="KeyFiles">The master key files.</param>
/// <param name="Pid">The ID of the process.</param>
internal sealed record ServerRecord(Uri Endpoint, string Region, string KeyId, string Home, string[] KeyFiles, int Pid)
{
    private const string Extension = ".server";

    /// <summary>
    /// Tells the process from a later one with its ID; null without <c>/proc</c>. The file outlives the server, and then any user
    /// can listen on its port.
    /// </summary>
    public string? Started { get; init; }

    /// <summary>The file of the server at an address; null if the environment has no place for it.</summary>
    public static string? PathOf(Func<string, string?> environment, Uri endpoint)
    {
        if (environment(StatusTarget.EndpointFileVariable) is { Length: > 0 } file)
            return Beside(file);
        string? directory = StateDirectoryOf(environment);
        return directory is null ? null : Path.Combine(directory, $"{Network()}{endpoint.Host}-{endpoint.Port}{Extension}");
    }

    /// <summary>The user's directory for such files; null if the environment has none.</summary>
    public static string? StateDirectoryOf(Func<string, string?> environment)
        => environment("XDG_STATE_HOME") is { } state && Path.IsPathRooted(state)
            ? Path.Combine(state, "predastore")
            : ProfileStore.InHome(environment, ".local", "state", "predastore");

    /// <summary>The file that belongs to that of <see cref="StatusTarget.EndpointFileVariable"/>.</summary>
    public static string Beside(string endpointFile) => endpointFile + Extension;

    /// <summary>Null if the file is missing or unreadable, or if its server has ended.</summary>
    public static ServerRecord? Read(string? path)
    {
        try
        {
            ServerRecord? record = File.Exists(path) && File.ReadLines(path).FirstOrDefault() is { } line
                ? JsonSerializer.Deserialize(line, ServerRecordJson.Default.ServerRecord)
                : null;
            return record is { Endpoint.IsAbsoluteUri: true, Pid: > 0 } && IsRunning(record.Pid)
                && record.Started == StartOf(record.Pid) ? record : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Also deletes the files that ended servers have left in the user's directory.</summary>
    /// <param name="path">From <see cref="PathOf"/>.</param>
    /// <param name="certificate">As PEM; null for plain HTTP.</param>
    public void Write(string path, string? certificate)
    {
        string directory = Path.GetDirectoryName(Path.GetFullPath(path))!;
        PrivateFile.CreateFolder(directory);
        string line = JsonSerializer.Serialize(this with { Started = StartOf(Pid) }, ServerRecordJson.Default.ServerRecord);
        PrivateFile.Replace(path, Encoding.UTF8.GetBytes($"{line}\n{certificate}\n"));
        foreach (string other in Directory.GetFiles(directory, $"{Network()}*{Extension}"))
        {
            if (Read(other) is null)
                File.Delete(other);
        }
    }

    // Several machines or network namespaces may share a home directory, and each has its own 127.0.0.1.
    private static string Network()
    {
        string? space = OperatingSystem.IsLinux() ? new FileInfo("/proc/self/ns/net").LinkTarget : null;
        return $"{Environment.MachineName}-{string.Concat((space ?? "").Where(char.IsAsciiDigit))}-";
    }

    // Process.StartTime moves with the clock. The fields follow the name of the program, which may hold anything.
    private static string? StartOf(int process)
    {
        const int StartTicksAt = 19;
        try
        {
            string fields = File.ReadAllText($"/proc/{process}/stat").Split(") ")[^1];
            return $"{File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim()} {fields.Split(' ')[StartTicksAt]}";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static bool IsRunning(int process)
    {
        try
        {
            using var found = Process.GetProcessById(process);
            return true;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }
}

/// <summary>The JSON form of a <see cref="ServerRecord"/>.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ServerRecord))]
internal sealed partial class ServerRecordJson : JsonSerializerContext;
