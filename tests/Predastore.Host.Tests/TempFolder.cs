using Predastore.Testing.Disk;

namespace Predastore.Host.Tests;

/// <summary>A folder for one test, gone with it.</summary>
public sealed class TempFolder : TemporaryFolder;
