namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Called before a backup copies data, if it will not hold its master keys under a passphrase. It throws to refuse the backup.
/// </summary>
/// <param name="rows">The metadata of the backup.</param>
/// <param name="needed">The IDs of the keys that a restore needs.</param>
/// <param name="inherited">Those that the previous snapshot needs in the same way.</param>
public delegate void UnsealedKeysCheck(BackupRows rows, IReadOnlyList<string> needed, IReadOnlyList<string> inherited);
