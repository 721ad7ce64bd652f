; The installer of hvgui for Windows. packaging/build.py compiles it.
;   setup.exe               asks for whom and where
;   setup.exe /S            silently: upgrades an installation where it is, or else installs for this user
;     /AllUsers             for all users, which needs elevation
;     /CurrentUser          for this user, also if there is an installation for all
;     /AddToPath            makes 'hvgui' a command
;     /D=C:\Folder          as the last argument: into another folder
;   uninstall.exe [/S]      removes what was installed; labs and settings stay
; Exit codes: 3 hvgui is running, 4 there is no hvgui to remove, 5 this Windows is too old, 6 elevation is needed,
; 7 hvgui was installed, but the PATH couldn't be changed.
; Defined by build.py: VERSION, PAYLOAD (the frozen program), ICONS, LICENCE, SIZE_KIB, OUT.
; Paths use only backslashes, because NSIS on Windows doesn't accept a /. On other systems it accepts both.

Unicode true
ManifestDPIAware true
SetCompressor /SOLID lzma
; An installation for all users starts itself again with elevation, so that one for this user never asks for it.
RequestExecutionLevel user

!include MUI2.nsh
!include FileFunc.nsh
!include LogicLib.nsh
!include nsDialogs.nsh
!include WinVer.nsh
!include WordFunc.nsh
!include path.nsh

!define UNINSTALL_KEY "Software\Microsoft\Windows\CurrentVersion\Uninstall\hvgui"
!define CLASSES "Software\Classes"
!define KIND "hvgui.lab"
!define RECORDING_KIND "hvgui.recording"
; Stands for "no /D was given". The button Browse appends its last part to the folder that is selected.
!define NO_FOLDER "$TEMP\not chosen\hvgui"
!define NEEDS_ELEVATION "Changing hvgui for all users needs an administrator. Start this with Run as administrator."

Var IsForAllUsers
Var AddsToPath
; Set if this is the elevated copy of an installer whose first pages were answered.
Var IsContinued
Var GivenFolder
Var AllUsersButton
Var PathCheckBox

Name "hvgui"
OutFile "${OUT}"
InstallDir "${NO_FOLDER}"
BrandingText "hvgui ${VERSION}"
VIProductVersion "${VERSION}.0"
VIAddVersionKey "CompanyName" "The hvgui authors"
VIAddVersionKey "ProductName" "hvgui"
VIAddVersionKey "FileDescription" "Installer of hvgui"
VIAddVersionKey "FileVersion" "${VERSION}"
VIAddVersionKey "ProductVersion" "${VERSION}"
VIAddVersionKey "LegalCopyright" "The hvgui authors, MIT license"

!define MUI_ICON "${ICONS}\hvgui.ico"
!define MUI_UNICON "${ICONS}\hvgui.ico"
!define MUI_ABORTWARNING
!define MUI_FINISHPAGE_RUN "$INSTDIR\hvgui.exe"
!define MUI_PAGE_CUSTOMFUNCTION_PRE SkipIfContinued
!insertmacro MUI_PAGE_WELCOME
!define MUI_PAGE_CUSTOMFUNCTION_PRE SkipIfContinued
!insertmacro MUI_PAGE_LICENSE "${LICENCE}"
Page custom ShowOptions LeaveOptions
!insertmacro MUI_PAGE_DIRECTORY
!insertmacro MUI_PAGE_INSTFILES
!define MUI_PAGE_CUSTOMFUNCTION_SHOW HideRunIfElevated
!insertmacro MUI_PAGE_FINISH
!insertmacro MUI_UNPAGE_CONFIRM
!insertmacro MUI_UNPAGE_INSTFILES
!insertmacro MUI_LANGUAGE "English"
!insertmacro MUI_LANGUAGE "Dutch"

; Windows locks a running program. Replacing or removing its other files would leave a broken installation.
!macro QUIT_IF_RUNNING PROGRAM
  ${Do}
    ${IfNot} ${FileExists} "$INSTDIR\${PROGRAM}"
      ${Break}
    ${EndIf}
    ClearErrors
    FileOpen $0 "$INSTDIR\${PROGRAM}" a
    ${IfNot} ${Errors}
      FileClose $0
      ${Break}
    ${EndIf}
    ${IfNot} ${Cmd} 'MessageBox MB_RETRYCANCEL|MB_ICONEXCLAMATION \
        "${PROGRAM} is running. Close it, then click Retry." /SD IDCANCEL IDRETRY'
      SetErrorLevel 3
      Quit
    ${EndIf}
  ${Loop}
!macroend

; Sets a variable to 1 if the command line has a switch.
!macro READ_SWITCH NAME VARIABLE
  ${GetParameters} $0
  ClearErrors
  ${GetOptions} $0 "${NAME}" $1
  ${IfNot} ${Errors}
    StrCpy ${VARIABLE} 1
  ${EndIf}
!macroend

; Sets $0 to 1 if this process may change what belongs to all users, and else to 0.
!macro CHECK_ELEVATION
  UserInfo::GetAccountType
  Pop $0
  ${If} $0 == "Admin"
    StrCpy $0 1
  ${Else}
    StrCpy $0 0
  ${EndIf}
!macroend

Function .onInit
  ; Qt needs this build. An older Windows would only report a missing DLL.
  ${IfNot} ${AtLeastBuild} 17763
    MessageBox MB_OK|MB_ICONEXCLAMATION "hvgui needs Windows 10 version 1809, Windows Server 2019 or later. \
      Install it on a newer computer, which can read this cluster over the network." /SD IDOK
    SetErrorLevel 5
    Quit
  ${EndIf}
  SetRegView 64
  ${If} $INSTDIR != "${NO_FOLDER}"
    StrCpy $GivenFolder $INSTDIR
  ${EndIf}
  Call ChooseUsers
  Call ChooseFolder
  !insertmacro READ_SWITCH "/AddToPath" $AddsToPath
  !insertmacro READ_SWITCH "/Continue" $IsContinued
  !insertmacro CHECK_ELEVATION
  ${If} ${Silent}
  ${AndIf} $IsForAllUsers == 1
  ${AndIf} $0 == 0
    SetErrorLevel 6
    Quit
  ${EndIf}
FunctionEnd

; Without a switch, an existing installation decides: this user's own first, then that of all users.
Function ChooseUsers
  StrCpy $2 0
  !insertmacro READ_SWITCH "/CurrentUser" $2
  ReadRegStr $3 HKCU "Software\hvgui" "InstallFolder"
  ReadRegStr $4 HKLM "Software\hvgui" "InstallFolder"
  StrCpy $IsForAllUsers 0
  ${If} $2 == 0
  ${AndIf} $3 == ""
  ${AndIf} $4 != ""
    StrCpy $IsForAllUsers 1
  ${EndIf}
  !insertmacro READ_SWITCH "/AllUsers" $IsForAllUsers
FunctionEnd

; Also selects the registry (SHCTX) and the Start menu of those users.
Function ChooseFolder
  ${If} $IsForAllUsers == 1
    SetShellVarContext all
    StrCpy $INSTDIR "$PROGRAMFILES64\hvgui"
  ${Else}
    SetShellVarContext current
    StrCpy $INSTDIR "$LOCALAPPDATA\Programs\hvgui"
  ${EndIf}
  ReadRegStr $0 SHCTX "Software\hvgui" "InstallFolder"
  ${If} $GivenFolder != ""
    StrCpy $INSTDIR $GivenFolder
  ${ElseIf} $0 != ""
    StrCpy $INSTDIR $0
  ${EndIf}
FunctionEnd

Function SkipIfContinued
  ${If} $IsContinued == 1
    Abort
  ${EndIf}
FunctionEnd

Function ShowOptions
  Call SkipIfContinued
  !insertmacro MUI_HEADER_TEXT "Choose Users" "Choose who can start hvgui on this computer."
  nsDialogs::Create 1018
  Pop $0
  ${NSD_CreateFirstRadioButton} 0 0 100% 12u "Only for &me"
  Pop $1
  ${NSD_CreateAdditionalRadioButton} 0 30u 100% 12u "For &all users"
  Pop $AllUsersButton
  ${NSD_CreateLabel} 12u 13u -12u 12u "Needs no administrator rights."
  Pop $0
  ${NSD_AddStyle} $0 ${WS_GROUP}
  ${NSD_CreateLabel} 12u 43u -12u 28u "Needs administrator rights. Choose this if you manage your servers with a \
    second account, or if AppLocker only allows programs in Program Files."
  Pop $0
  ${NSD_CreateCheckBox} 0 82u 100% 12u "Add the command hvgui to the &PATH"
  Pop $PathCheckBox
  ${If} $IsForAllUsers == 1
    ${NSD_Check} $AllUsersButton
  ${Else}
    ${NSD_Check} $1
  ${EndIf}
  ${If} $AddsToPath == 1
    ${NSD_Check} $PathCheckBox
  ${EndIf}
  nsDialogs::Show
FunctionEnd

Function LeaveOptions
  ${NSD_GetState} $AllUsersButton $IsForAllUsers
  ${NSD_GetState} $PathCheckBox $AddsToPath
  Call ChooseFolder
  !insertmacro CHECK_ELEVATION
  ${If} $IsForAllUsers == 1
  ${AndIf} $0 == 0
    Call ContinueElevated
  ${EndIf}
FunctionEnd

Function ContinueElevated
  StrCpy $0 "/AllUsers /Continue"
  ${If} $AddsToPath == 1
    StrCpy $0 "$0 /AddToPath"
  ${EndIf}
  ClearErrors
  ExecShell "runas" "$EXEPATH" "$0 /D=$INSTDIR"
  ${If} ${Errors}
    MessageBox MB_OK|MB_ICONEXCLAMATION "${NEEDS_ELEVATION}"
    ; The page stays, so that the user can still install it for this account.
    Abort
  ${EndIf}
  SetErrorLevel 0
  Quit
FunctionEnd

; hvgui would run elevated, and perhaps under another account, whose labs and settings aren't this user's.
Function HideRunIfElevated
  ${If} $IsForAllUsers == 1
    ${NSD_Uncheck} $mui.FinishPage.Run
    ShowWindow $mui.FinishPage.Run ${SW_HIDE}
  ${EndIf}
FunctionEnd

Function un.onInit
  SetRegView 64
  StrCpy $IsForAllUsers 0
  ReadRegStr $0 HKLM "Software\hvgui" "InstallFolder"
  ${If} $0 != $INSTDIR
    Return
  ${EndIf}
  StrCpy $IsForAllUsers 1
  SetShellVarContext all
  !insertmacro CHECK_ELEVATION
  ${If} $0 == 1
    Return
  ${EndIf}
  SetErrorLevel 6
  ${IfNot} ${Silent}
    ClearErrors
    ExecShell "runas" "$INSTDIR\uninstall.exe"
    ${If} ${Errors}
      MessageBox MB_OK|MB_ICONEXCLAMATION "${NEEDS_ELEVATION}"
    ${EndIf}
  ${EndIf}
  Quit
FunctionEnd

Section "hvgui"
  !insertmacro QUIT_IF_RUNNING hvgui.exe
  !insertmacro QUIT_IF_RUNNING hvgui-console.exe
  ; Remove the files of an older version first, so that none are left over.
  RMDir /r "$INSTDIR\_internal"
  SetOutPath "$INSTDIR"
  File /r "${PAYLOAD}\*.*"
  File "/oname=hvgui.ico" "${ICONS}\hvgui.ico"
  File "/oname=hvgui-lab.ico" "${ICONS}\hvgui-lab.ico"
  WriteUninstaller "$INSTDIR\uninstall.exe"

  ; The command has a folder of its own, because hvgui.exe is the window, which can't write to a console.
  CreateDirectory "$INSTDIR\bin"
  FileOpen $0 "$INSTDIR\bin\hvgui.cmd" w
  ; Started from a \\server\share folder, cmd changes to the Windows folder, and doesn't tell where it was.
  FileWrite $0 '@if /i "%CD%"=="%SystemRoot%" echo hvgui: Relative paths begin in %SystemRoot%. '
  FileWrite $0 'In a network folder, use full paths or run "%~dp0..\hvgui-console.exe". 1>&2$\r$\n'
  FileWrite $0 '@"%~dp0..\hvgui-console.exe" %*$\r$\n'
  FileClose $0
  ${If} $AddsToPath == 1
    !insertmacro ADD_TO_PATH "$INSTDIR\bin" $IsForAllUsers
    ${If} ${Errors}
      MessageBox MB_OK|MB_ICONEXCLAMATION "The PATH couldn't be changed. Add $INSTDIR\bin to it yourself." /SD IDOK
      SetErrorLevel 7
    ${EndIf}
  ${EndIf}

  CreateDirectory "$SMPROGRAMS\hvgui"
  CreateShortcut "$SMPROGRAMS\hvgui\hvgui.lnk" "$INSTDIR\hvgui.exe" "" "$INSTDIR\hvgui.ico" 0 SW_SHOWNORMAL "" \
    "Cluster manager and simulator for Hyper-V style failover clusters"
  CreateShortcut "$SMPROGRAMS\hvgui\Uninstall hvgui.lnk" "$INSTDIR\uninstall.exe"

  ; Associate .hvlab files with hvgui.
  WriteRegStr SHCTX "${CLASSES}\.hvlab" "" "${KIND}"
  WriteRegStr SHCTX "${CLASSES}\.hvlab" "Content Type" "application/x-hvgui-lab"
  WriteRegStr SHCTX "${CLASSES}\.hvlab\OpenWithProgids" "${KIND}" ""
  WriteRegStr SHCTX "${CLASSES}\${KIND}" "" "hvgui lab"
  WriteRegStr SHCTX "${CLASSES}\${KIND}\DefaultIcon" "" "$INSTDIR\hvgui-lab.ico"
  WriteRegStr SHCTX "${CLASSES}\${KIND}\shell\open\command" "" '"$INSTDIR\hvgui.exe" "%1"'

  ; Associate .hvrec files with hvgui.
  WriteRegStr SHCTX "${CLASSES}\.hvrec" "" "${RECORDING_KIND}"
  WriteRegStr SHCTX "${CLASSES}\.hvrec" "Content Type" "application/x-hvgui-recording"
  WriteRegStr SHCTX "${CLASSES}\.hvrec\OpenWithProgids" "${RECORDING_KIND}" ""
  WriteRegStr SHCTX "${CLASSES}\${RECORDING_KIND}" "" "hvgui recording"
  WriteRegStr SHCTX "${CLASSES}\${RECORDING_KIND}\DefaultIcon" "" "$INSTDIR\hvgui-lab.ico"
  WriteRegStr SHCTX "${CLASSES}\${RECORDING_KIND}\shell\open\command" "" '"$INSTDIR\hvgui.exe" "%1"'

  ; 'hvgui' in the Run dialog, and an entry among the installed programs.
  WriteRegStr SHCTX "Software\Microsoft\Windows\CurrentVersion\App Paths\hvgui.exe" "" "$INSTDIR\hvgui.exe"
  WriteRegStr SHCTX "Software\hvgui" "InstallFolder" "$INSTDIR"
  WriteRegStr SHCTX "${UNINSTALL_KEY}" "DisplayName" "hvgui"
  WriteRegStr SHCTX "${UNINSTALL_KEY}" "DisplayVersion" "${VERSION}"
  WriteRegStr SHCTX "${UNINSTALL_KEY}" "Publisher" "The hvgui authors"
  WriteRegStr SHCTX "${UNINSTALL_KEY}" "DisplayIcon" "$INSTDIR\hvgui.ico"
  WriteRegStr SHCTX "${UNINSTALL_KEY}" "InstallLocation" "$INSTDIR"
  WriteRegStr SHCTX "${UNINSTALL_KEY}" "UninstallString" '"$INSTDIR\uninstall.exe"'
  WriteRegStr SHCTX "${UNINSTALL_KEY}" "QuietUninstallString" '"$INSTDIR\uninstall.exe" /S'
  WriteRegDWORD SHCTX "${UNINSTALL_KEY}" "EstimatedSize" ${SIZE_KIB}
  WriteRegDWORD SHCTX "${UNINSTALL_KEY}" "NoModify" 1
  WriteRegDWORD SHCTX "${UNINSTALL_KEY}" "NoRepair" 1
  ${RefreshShellIcons}
SectionEnd

Section "Uninstall"
  ; Only empty a folder that contains hvgui, in case the uninstaller was moved.
  IfFileExists "$INSTDIR\hvgui.exe" ours
    IfSilent +2
    MessageBox MB_OK|MB_ICONEXCLAMATION "hvgui wasn't found in $INSTDIR. Nothing was removed."
    SetErrorLevel 4
    Quit
  ours:
  !insertmacro QUIT_IF_RUNNING hvgui.exe
  !insertmacro QUIT_IF_RUNNING hvgui-console.exe
  RMDir /r "$INSTDIR\_internal"
  !insertmacro REMOVE_FROM_PATH "$INSTDIR\bin" $IsForAllUsers
  Delete "$INSTDIR\bin\hvgui.cmd"
  RMDir "$INSTDIR\bin"
  Delete "$INSTDIR\hvgui.exe"
  Delete "$INSTDIR\hvgui-console.exe"
  Delete "$INSTDIR\hvgui.ico"
  Delete "$INSTDIR\hvgui-lab.ico"
  Delete "$INSTDIR\uninstall.exe"
  RMDir "$INSTDIR"
  Delete "$SMPROGRAMS\hvgui\hvgui.lnk"
  Delete "$SMPROGRAMS\hvgui\Uninstall hvgui.lnk"
  RMDir "$SMPROGRAMS\hvgui"

  ; .hvlab files may have been associated with another program in the meantime.
  ReadRegStr $0 SHCTX "${CLASSES}\.hvlab" ""
  StrCmp $0 "${KIND}" 0 others
    DeleteRegKey SHCTX "${CLASSES}\.hvlab"
    Goto kind
  others:
    DeleteRegValue SHCTX "${CLASSES}\.hvlab\OpenWithProgids" "${KIND}"
  kind:
  DeleteRegKey SHCTX "${CLASSES}\${KIND}"
  ; .hvrec files may have been associated with another program in the meantime.
  ReadRegStr $0 SHCTX "${CLASSES}\.hvrec" ""
  StrCmp $0 "${RECORDING_KIND}" 0 recordings_of_others
    DeleteRegKey SHCTX "${CLASSES}\.hvrec"
    Goto recording_kind
  recordings_of_others:
    DeleteRegValue SHCTX "${CLASSES}\.hvrec\OpenWithProgids" "${RECORDING_KIND}"
  recording_kind:
  DeleteRegKey SHCTX "${CLASSES}\${RECORDING_KIND}"
  DeleteRegKey SHCTX "Software\Microsoft\Windows\CurrentVersion\App Paths\hvgui.exe"
  DeleteRegKey SHCTX "${UNINSTALL_KEY}"
  DeleteRegKey SHCTX "Software\hvgui"
  ${RefreshShellIcons}
SectionEnd
